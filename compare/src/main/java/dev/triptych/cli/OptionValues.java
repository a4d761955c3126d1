package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.consistency.DelayRules;
import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.Transport;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.OptionName;
import dev.triptych.core.Suggestion;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.experiment.Mode;
import dev.triptych.spark.data.DataDistribution;
import dev.triptych.spark.read.DateOrder;
import dev.triptych.spark.read.DecimalMark;
import dev.triptych.spark.read.FileFormat;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.Parallelism;
import dev.triptych.sync.SyncSettings;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/** How the words behind options become values, and what is said of those that cannot. */
final class OptionValues {
  private static final Pattern DURATION = Pattern.compile("(\\d+(?:\\.\\d+)?)(us|ms|s|min|m|h)");

  private OptionValues() {}

  /** Lets a command line read the types that our options have. */
  static CommandLine registerTypes(CommandLine line) {
    registerNames(line, Mode.class);
    registerNames(line, FileFormat.class);
    registerNames(line, DecimalMark.class);
    registerNames(line, DateOrder.class);
    registerNames(line, SyncSettings.Algorithm.class);
    registerNames(line, Aggregation.class);
    registerNames(line, Parallelism.class);
    registerNames(line, Consistency.Kind.class);
    registerNames(line, Deployment.class);
    registerNames(line, Transport.class);
    registerNames(line, ValueFormat.class);
    registerNames(line, StepSize.Schedule.class);
    return line.registerConverter(
            Optimizer.class,
            name ->
                Optimizers.byName(name)
                    .orElseThrow(
                        () ->
                            new InvalidInputException(
                                Suggestion.unknown(name, Optimizers.names()))))
        .registerConverter(Sweep.class, Sweep::parse)
        .registerConverter(DelayRule.class, DelayRules::parse)
        .registerConverter(DataDistribution.class, DataDistribution::parse)
        .registerConverter(Duration.class, OptionValues::duration)
        .registerConverter(RunOptions.ComputeDelay.class, RunOptions.ComputeDelay::parse);
  }

  private static <E extends OptionName> void registerNames(CommandLine line, Class<E> type) {
    line.registerConverter(type, name -> OptionName.parse(type, name));
  }

  /** Reads {@code 5ms}, {@code 2.5s}, {@code 3m}, {@code 3min} or {@code 1h}. */
  static Duration duration(String text) {
    Matcher matcher = DURATION.matcher(text);
    require(matcher.matches(), "expected a duration such as 5ms, 2s or 1min, got \"%s\"", text);
    double unitNanos =
        switch (matcher.group(2)) {
          case "us" -> 1e3;
          case "ms" -> 1e6;
          case "s" -> 1e9;
          case "h" -> 3600e9;
          default -> 60e9;
        };
    return Duration.ofNanos(Math.round(Double.parseDouble(matcher.group(1)) * unitNanos));
  }

  /** Refuses a number that is given and not positive, or not finite. */
  static void requirePositive(String option, @Nullable Double value) {
    require(
        value == null || (value > 0 && value <= Double.MAX_VALUE),
        "%s: expected a positive number, got %s",
        option,
        value);
  }

  static void requireDistinct(String option, List<?> values) {
    Set<Object> known = new HashSet<>();
    for (Object value : values) {
      String name = value instanceof OptionName constant ? constant.optionName() : value.toString();
      require(known.add(value), "%s: %s is named twice", option, name);
    }
  }

  /** What is wrong with the arguments, in one line that begins with the option if there is one. */
  static String inWords(ParameterException e) {
    Throwable cause = e.getCause();
    String message = String.valueOf(cause == null ? e.getMessage() : cause.getMessage());
    String line = message.lines().findFirst().orElse("bad usage");
    return cause != null && !line.startsWith("--") && e.getArgSpec() instanceof OptionSpec option
        ? option.longestName() + ": " + line
        : line;
  }
}
