package dev.triptych.cli;

import static dev.triptych.cli.OptionValues.requirePositive;
import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Ftrl;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.Stragglers;
import dev.triptych.experiment.RunSpec;
import dev.triptych.spark.worker.Timeouts;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.SparkConf;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

/** How to train, whatever the mode. */
final class RunOptions {
  /** Where no task slots decide: in a simulation, or for a checkpoint that names no number. */
  static final int DEFAULT_WORKERS = 4;

  private static final Pattern SLOW_WORKER =
      Pattern.compile("(\\d{1,9}|moving):(\\d+(?:\\.\\d+)?)x?");

  @Option(
      names = "--workers",
      paramLabel = "N",
      description =
          "Logical workers that exchange every gradient, instead of model replicas; at most 100000. Other options of workers imply one per task slot, and at least 2 or as many as they refer to.")
  int workers = DEFAULT_WORKERS;

  @Option(
      names = "--budget",
      paramLabel = "D",
      description =
          "compare: time limit for the whole command, such as 90s or 5m; data that is too large"
              + " for it is sampled (default: 5m, or 60s on the default data; none with --epochs,"
              + " --seeds or checkpoints).")
  @Nullable Duration budget;

  @Option(
      names = "--epochs",
      paramLabel = "E",
      description =
          "Passes over the data by all workers together. Turns off the default early stopping and refinement (default: as planned; see train --explain).")
  @Nullable Double epochs;

  @Option(
      names = "--batch",
      paramLabel = "B",
      description =
          "Mini-batch size per worker; 0 for full batch (default: 4 to 128 rows, and up to thousands for"
              + " linear models on large data; see train --explain).")
  @Nullable Integer batch;

  @Option(
      names = "--step-size",
      paramLabel = "A",
      defaultValue = "auto",
      converter = AutoOrNumber.class,
      description =
          "Initial step size, or auto: tuned on a sample or, with --optimizer, derived from"
              + " the scale of the data (default: ${DEFAULT-VALUE}).")
  @Nullable Double stepSize;

  @Option(
      names = "--schedule",
      paramLabel = "NAME",
      description =
          "Step-size decay: constant, inverse, inverse-sqrt (default: inverse-sqrt for sgd,"
              + " momentum, nesterov and adam, else constant).")
  StepSize.@Nullable Schedule schedule;

  @Option(
      names = "--optimizer",
      paramLabel = "NAME",
      description =
          "sgd, momentum, nesterov, adagrad, adam or ftrl (default: AdaGrad with averaged weights,"
              + " where the algorithm allows it).")
  @Nullable Optimizer optimizer;

  @Option(
      names = "--ftrl",
      split = ",",
      hideParamSyntax = true,
      paramLabel = "BETA,L1,L2",
      description =
          "Parameters of --optimizer ftrl: beta, L1 and L2. These penalties are not part of"
              + " the objective (default: 1,0,0).")
  double @Nullable [] ftrl;

  @Option(
      names = "--target",
      paramLabel = "F|METRIC=V",
      description =
          "Stop when the objective is at most F, or at a quality on validation rows: loss, auc, accuracy, rmse"
              + " or deviance, such as auc=0.8. A comparison ranks by the time to reach it.")
  @Nullable String target;

  @Option(names = "--seed", description = "Random seed (default: ${DEFAULT-VALUE}).")
  long seed = 1;

  @Option(
      names = "--seeds",
      paramLabel = "K",
      description =
          "Runs per mode, with consecutive seeds from --seed. Mini-batches, initial weights"
              + " and random delays vary; partitioning does not. The first run's model is saved"
              + " (default: compare repeats until the ranking is settled; 1 with --epochs).")
  @Nullable Integer seeds;

  @Option(
      names = "--slow-worker",
      paramLabel = "W:Kx",
      description =
          "Make worker W a simulated straggler, K times slower, such as 3:10x; repeatable. With moving:Kx, another worker is slow in each epoch (default: the last worker at 5x in a comparison without --epochs).",
      split = ",")
  List<String> slowWorkers = List.of();

  @Option(
      names = "--pace",
      paramLabel = "D",
      description =
          "Throttle workers to a minimum epoch time, such as 200ms, to emulate separate"
              + " machines (default: none).")
  @Nullable Duration pace;

  @Option(
      names = "--compute-delay",
      paramLabel = "D",
      description =
          "Minimum time per mini-batch: fixed (5ms) or exponentially distributed with mean"
              + " D (exp:5ms).")
  @Nullable ComputeDelay computeDelay;

  @Option(
      names = "--max-wait",
      paramLabel = "D",
      description =
          "Timeout for any wait during a run, except in Spark's queue (default: three times"
              + " spark.network.timeout).")
  @Nullable Duration maxWait;

  @Option(
      names = "--snapshots",
      paramLabel = "K",
      description =
          "Approximate number of trace points (default: 60; 10 in repeated runs and on large data).")
  @Nullable Integer snapshots;

  /** Null stands for auto. */
  static final class AutoOrNumber implements ITypeConverter<Double> {
    @Override
    public @Nullable Double convert(String text) {
      return text.equals("auto") ? null : Double.valueOf(text);
    }
  }

  /** Least time for a mini-batch, or the mean of a drawn one. */
  record ComputeDelay(Duration time, boolean exponential) {
    /** Reads {@code 5ms} or {@code exp:5ms}. */
    static ComputeDelay parse(String text) {
      boolean exponential = text.startsWith("exp:");
      return new ComputeDelay(
          OptionValues.duration(exponential ? text.substring(4) : text), exponential);
    }
  }

  /** Checks what can be checked before any data is read. */
  void check() {
    require(workers >= 1, "--workers: expected at least 1, got %d", workers);
    require(
        workers <= RunSettings.MAX_WORKERS,
        "--workers: expected at most %d, got %d; use about one for each core of the cluster",
        RunSettings.MAX_WORKERS,
        workers);
    requirePositive("--epochs", epochs);
    require(
        budget == null || budget.toMillis() > 0,
        "--budget: expected a positive duration such as 5m, got 0");
    require(seeds == null || seeds >= 1, "--seeds: expected at least 1, got %d", seeds);
    require(batch == null || batch >= 0, "--batch: expected 0 (all) or more, got %d", batch);
    require(
        snapshots == null || snapshots >= 4, "--snapshots: expected at least 4, got %d", snapshots);
    Double objective = objectiveTarget();
    require(
        objective == null || Double.isFinite(objective),
        "--target: expected a finite number, got %s",
        target);
    QualityTarget unusedTarget = qualityTarget();
    requirePositive("--step-size", stepSize);
    require(
        maxWait == null || !maxWait.isZero(), "--max-wait: expected a positive duration, got 0");
    if (schedule != null) {
      Steps.check(stochasticOptimizer(), schedule);
    }
    Stragglers unused = stragglers(seed);
  }

  private @Nullable Double objectiveTarget() {
    try {
      return target == null ? null : Double.valueOf(target);
    } catch (NumberFormatException e) {
      return null;
    }
  }

  private @Nullable QualityTarget qualityTarget() {
    try {
      return target == null || objectiveTarget() != null ? null : QualityTarget.parse(target);
    } catch (InvalidInputException e) {
      throw new InvalidInputException("--target: " + e.getMessage(), e);
    }
  }

  /** Returns the checked options as a value. */
  RunSpec spec(boolean followsSlots, @Nullable ReplicaRequest replicas, SparkConf conf) {
    Request.StepSettings steps =
        new Request.StepSettings(
            optimizer == null ? null : stochasticOptimizer(), stepSize, schedule, batch);
    Duration timeout = maxWait != null ? maxWait : Timeouts.defaultMaxWait(conf);
    return new RunSpec(
        workers,
        followsSlots,
        epochs,
        objectiveTarget(),
        qualityTarget(),
        steps,
        seed,
        stragglers(seed),
        timeout,
        snapshots,
        replicas);
  }

  /** What steps along mini-batch gradients are taken with. */
  Optimizer stochasticOptimizer() {
    Optimizer named = optimizer == null ? new AdaGrad() : optimizer;
    if (ftrl == null) {
      return named;
    }
    require(named instanceof Ftrl, "--ftrl: only --optimizer ftrl has these constants");
    require(
        ftrl.length == 3 && Arrays.stream(ftrl).allMatch(x -> x >= 0 && x <= Double.MAX_VALUE),
        "--ftrl: expected BETA,L1,L2, finite and not negative, such as 1,0.5,0; got %s",
        Arrays.toString(ftrl));
    return new Ftrl(ftrl[0], ftrl[1], ftrl[2]);
  }

  /**
   * Who is slow, and how fast the others may be.
   *
   * @param drawnBy seed of drawn delays
   */
  Stragglers stragglers(long drawnBy) {
    Map<Integer, Double> factors = new HashMap<>();
    int rotation = 0;
    for (String text : slowWorkers) {
      Matcher slow = SLOW_WORKER.matcher(text);
      boolean moves = text.startsWith("moving:");
      require(
          !moves || slowWorkers.size() == 1,
          "--slow-worker: %s cannot be combined with other stragglers",
          text);
      require(
          slow.matches()
              && (moves || Integer.parseInt(slow.group(1)) < workers)
              && Double.parseDouble(slow.group(2)) >= 1,
          "--slow-worker: expected WORKER:FACTORx with a worker below %d and a factor of at least"
              + " 1, such as %d:10x, got \"%s\"; --workers or --model-replicas sets their number",
          workers,
          workers - 1,
          text);
      rotation = moves ? workers : 0;
      factors.put(moves ? 0 : Integer.parseInt(slow.group(1)), Double.valueOf(slow.group(2)));
    }
    require(
        pace == null || computeDelay == null,
        "--pace and --compute-delay: specify only one of them");
    if (pace != null) {
      return Stragglers.paced(pace.toNanos(), factors).movingAmong(rotation);
    }
    return (computeDelay == null
            ? Stragglers.of(0, false, factors, drawnBy)
            : Stragglers.of(
                computeDelay.time.toNanos(), computeDelay.exponential, factors, drawnBy))
        .movingAmong(rotation);
  }
}
