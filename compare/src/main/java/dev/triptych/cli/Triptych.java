package dev.triptych.cli;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.OptionName;
import dev.triptych.core.training.RunStoppedException;
import dev.triptych.experiment.Mode;
import dev.triptych.ml.settings.Domain;
import dev.triptych.ml.training.ProgressDisplay;
import dev.triptych.spark.data.DataDistribution;
import dev.triptych.spark.read.DecimalMark;
import dev.triptych.spark.read.FileFormat;
import dev.triptych.spark.read.ReadOptions.DateOrder;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.commons.io.IOUtils;
import org.apache.commons.lang3.StringUtils;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.SparkConf;
import org.apache.spark.util.Utils;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** The command line, and the main class for spark-submit. Exit status as in {@link ExitStatus}. */
@Command(
    name = "triptych",
    versionProvider = Triptych.Version.class,
    description =
        "Train models on Apache Spark in sync, async and gossip modes, and find the fastest.",
    subcommands = {
      CompareCommand.class,
      TrainCommand.class,
      PredictCommand.class,
      RecommendCommand.class,
      MeasureCommand.class,
      SimulateCommand.class,
      AdviseCommand.class,
      ServerCommand.class,
      TopologyCommand.class,
      DatasetsCommand.class,
      ReportCommand.class
    },
    synopsisSubcommandLabel = "COMMAND")
public final class Triptych extends Subcommand {
  /**
   * netlib says through java.util.logging that it found no native library, which nobody needs; held
   * so that it stays configured.
   */
  private static final Logger NETLIB = Logger.getLogger("dev.ludovic.netlib");

  private static volatile boolean isMain;

  public static void main(String[] args) {
    isMain = true;
    OutOfMemoryExit.install();
    ClassArchive.deleteListOnExit();
    NETLIB.setLevel(Level.OFF);
    if (ProgressDisplay.isInteractive()) {
      System.setProperty("triptych.clearLine", "\r\033[K"); // For triptych-log4j2.properties.
    }
    int status = run(args, new PrintWriter(System.out, true), new PrintWriter(System.err, true));
    if (status != ExitStatus.OK) { // YARN takes a driver that calls exit for a failed one.
      System.exit(status);
    }
    ClassArchive.update();
  }

  /** Returns how long this process has run, if it was started for the command; else zero. */
  static Duration startup() {
    return Duration.ofMillis(isMain ? ManagementFactory.getRuntimeMXBean().getUptime() : 0);
  }

  /** Runs one command and returns its exit status; never throws. */
  static int run(String[] args, PrintWriter out, PrintWriter err) {
    CommandLine commandLine;
    try {
      commandLine = commandLine(args);
    } catch (InvalidInputException e) {
      complain(err, String.valueOf(e.getMessage()));
      return ExitStatus.BAD_INPUT;
    }
    commandLine
        .setOut(out)
        .setErr(err)
        .setParameterExceptionHandler(Triptych::badUsage)
        .setExecutionExceptionHandler(Triptych::failed);
    try {
      return commandLine.execute(args);
    } catch (OutOfMemoryError e) {
      complain(err, OutOfMemoryExit.MESSAGE);
      return ExitStatus.INTERNAL_ERROR;
    }
  }

  /**
   * All commands, ready to parse these arguments.
   *
   * @throws InvalidInputException if they name a {@code --config} file that cannot be used
   */
  public static CommandLine commandLine(String... args) {
    CommandLine all = registerTypes(new CommandLine(new Triptych()));
    all.getSubcommands().values().forEach(ShortHelp::applyTo);
    ConfigFile.applyTo(all, args);
    return all;
  }

  private static int badUsage(ParameterException e, String[] args) {
    List<String> suggestions =
        e instanceof CommandLine.UnmatchedArgumentException unmatched
            ? unmatched.getSuggestions().stream().limit(2).toList()
            : List.of();
    String nearest =
        suggestions.isEmpty() ? "" : "; did you mean " + String.join(" or ", suggestions) + "?";
    complain(
        e.getCommandLine().getErr(),
        asTyped(Secrets.withoutProperties(inWords(e), args), e.getCommandLine(), List.of(args))
            + nearest);
    return ExitStatus.BAD_INPUT;
  }

  private static int failed(Exception e, CommandLine commandLine, ParseResult parsed) {
    PrintWriter err = commandLine.getErr();
    for (Throwable cause = e; cause != null; cause = cause.getCause()) {
      boolean badInput = cause instanceof InvalidInputException;
      if (badInput || cause instanceof RunStoppedException) {
        complain(
            err, asTyped(String.valueOf(cause.getMessage()), commandLine, parsed.originalArgs()));
        return badInput ? ExitStatus.BAD_INPUT : ExitStatus.STOPPED_SHORT;
      }
    }
    // Spark puts stack traces into its messages; the first line says what happened.
    complain(err, FailedExecutors.failure().orElse(e.toString().lines().findFirst().orElse("")));
    if (System.getenv("TRIPTYCH_TRACE") != null) {
      Utils.exceptionString(e).lines().forEach(line -> err.println(withoutSecrets(line)));
    } else {
      complain(err, "set TRIPTYCH_TRACE=1 for a stack trace");
    }
    return ExitStatus.INTERNAL_ERROR;
  }

  /** Makes a message about an option with several names begin with the one that the user typed. */
  private static String asTyped(String message, CommandLine command, List<String> args) {
    String named = StringUtils.substringBefore(message.replace(':', ' '), " ");
    OptionSpec option = named.startsWith("--") ? command.getCommandSpec().findOption(named) : null;
    return args.stream()
        .map(argument -> StringUtils.substringBefore(argument, "="))
        .filter(flag -> option != null && List.of(option.names()).contains(flag))
        .findFirst()
        .map(flag -> flag + message.substring(named.length()))
        .orElse(message);
  }

  /** Returns why a run failed, in one line without secrets. */
  static String reason(Exception failure) {
    Throwable cause =
        ExceptionUtils.getThrowableList(failure).stream()
            .filter(
                each ->
                    each instanceof InvalidInputException || each instanceof RunStoppedException)
            .findFirst()
            .orElse(ExceptionUtils.getRootCause(failure));
    return withoutSecrets(
        Objects.requireNonNullElse(cause.getMessage(), cause.toString())
            .lines()
            .findFirst()
            .orElse(""));
  }

  /** One line for people, without secrets. */
  static void complain(PrintWriter err, String message) {
    err.println("triptych: " + withoutSecrets(message));
  }

  private static String withoutSecrets(String line) {
    return Secrets.hidden(line, new SparkConf());
  }

  /** The version from the jar's manifest, and the commit if the jar was built in a clone. */
  static final class Version implements CommandLine.IVersionProvider {
    @Override
    public String[] getVersion() throws IOException {
      String version = Triptych.class.getPackage().getImplementationVersion();
      URL file = Triptych.class.getResource("commit.txt");
      String commit = file == null ? "" : IOUtils.toString(file, StandardCharsets.UTF_8).strip();
      return new String[] {
        "triptych "
            + (version == null ? "(unreleased)" : version)
            + (commit.isEmpty() ? "" : ", commit " + commit)
      };
    }
  }

  /** Lets a command line read the types that our options have. */
  static CommandLine registerTypes(CommandLine line) {
    registerNames(line, Mode.class);
    registerNames(line, FileFormat.class);
    registerNames(line, DecimalMark.class);
    registerNames(line, DateOrder.class);
    return line.registerConverter(Sweep.class, Sweep::parse)
        .registerConverter(DataDistribution.class, DataDistribution::parse)
        .registerConverter(Duration.class, Domain::duration);
  }

  private static <E extends OptionName> void registerNames(CommandLine line, Class<E> type) {
    line.registerConverter(type, name -> OptionName.parse(type, name));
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
