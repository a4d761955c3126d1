package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.async.train.Deployment;
import dev.triptych.core.Suggestion;
import dev.triptych.core.data.LabelRule;
import dev.triptych.experiment.Mode;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Flags that are hidden from help and accepted with a warning. */
final class DeprecatedOptions {
  @Spec CommandSpec spec;

  @Option(names = "--classes", hidden = true)
  @Nullable Integer classes;

  @Option(names = "--exchange-precision", hidden = true)
  @Nullable String exchangePrecision;

  @Option(names = "--progress-interval", hidden = true)
  @Nullable Duration progressInterval;

  @Option(names = "--compression", hidden = true)
  @Nullable String compression;

  @Option(names = "--sparsify", hidden = true)
  @Nullable String sparsify;

  @Option(names = "--record-order", hidden = true)
  @Nullable String recordOrder;

  @Option(names = "--replay-order", hidden = true)
  @Nullable String replayOrder;

  private boolean applied;

  /** Transfers the values to the current options and prints the warnings, once. */
  void applyTo(TrainingOptions options) {
    if (applied) {
      return;
    }
    applied = true;
    mapServerCount(options.async);
    if (classes != null) {
      require(
          classes >= 2 && classes <= LabelRule.MAX_CLASSES,
          "--classes: expected 2 to %d, got %d",
          LabelRule.MAX_CLASSES,
          classes);
      options.problem.classes = classes;
      warn("--classes is deprecated; by default the classes are taken from the data");
    }
    if (exchangePrecision != null) {
      Suggestion.requireOneOf(
          "--exchange-precision", exchangePrecision, List.of("float64", "float32"));
      options.gossip.precision =
          exchangePrecision.equals("float32") ? ValueFormat.FLOAT32 : ValueFormat.FLOAT64;
      warn("--exchange-precision is deprecated; use --wire");
    } else if (options.async.wire == ValueFormat.INT8
        && options.modes.containsAll(List.of(Mode.ASYNC, Mode.GOSSIP))) {
      options.gossip.precision = ValueFormat.FLOAT64;
      warn("--wire int8 applies only to async; gossip uses float64");
    }
    if (progressInterval != null) {
      require(!progressInterval.isZero(), "--progress-interval: expected a positive time, got 0");
      options.async.progressInterval = progressInterval;
      warn("--progress-interval is deprecated; by default progress is logged every 10s");
    }
    ignore("--compression", compression, "use --wire to reduce traffic");
    ignore("--sparsify", sparsify, "use --wire or --push-every to reduce traffic");
    ignore("--record-order", recordOrder, "use --consistency bsp for a reproducible run");
    ignore("--replay-order", replayOrder, "use --consistency bsp for a reproducible run");
    ResumedDefaults.applyTo(options, spec.commandLine());
  }

  private void mapServerCount(AsyncOptions async) {
    if (async.servers == null
        || async.deployment == Deployment.STANDALONE
        || !async.servers.matches("\\d{1,9}")) {
      return;
    }
    int count = Integer.parseInt(async.servers);
    require(count >= 1, "--servers: expected HOST:PORT,... or at least 1, got %d", count);
    require(
        async.shards == null || async.shards == count,
        "--servers %d conflicts with --shards %d; use only --shards",
        count,
        async.shards);
    async.shards = count;
    async.servers = null;
    warn("--servers %d is deprecated; use --shards %d".formatted(count, count));
  }

  private void ignore(String flag, @Nullable String value, String advice) {
    if (value != null) {
      warn(flag + " is deprecated and has no effect; " + advice);
    }
  }

  private void warn(String message) {
    Triptych.complain(spec.commandLine().getErr(), "warning: " + message);
  }
}
