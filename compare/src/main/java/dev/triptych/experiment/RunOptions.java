package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.experiment.OptionValues.requirePositive;
import static dev.triptych.experiment.Scope.Role.COMPARISON;
import static dev.triptych.experiment.Scope.Role.RUN;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Ftrl;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.Stragglers;
import dev.triptych.spark.cluster.Timeouts;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.SparkConf;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

/** How to train, whatever the mode. */
public final class RunOptions extends OptionGroup {
  /** Where no task slots decide: in a simulation, or for a checkpoint that names no number. */
  private static final int DEFAULT_WORKERS = 4;

  static final double DEFAULT_EPOCHS = 10;
  private static final int DEFAULT_SNAPSHOTS = 60;

  private static final Pattern SLOW_WORKER =
      Pattern.compile("(\\d{1,9}|moving):(\\d+(?:\\.\\d+)?)x?");

  @Scope(role = COMPARISON, param = "numWorkers")
  @Option(
      names = "--workers",
      paramLabel = "N",
      description =
          "Logical workers that exchange every gradient, instead of model replicas; at most 100000. Other options of workers imply one per task slot, and at least 2 or as many as they refer to.")
  public int workers = DEFAULT_WORKERS;

  @Scope(role = COMPARISON)
  @Option(
      names = "--budget",
      paramLabel = "D",
      description =
          "compare: time limit for the whole command, such as 90s or 5m; data that is too large"
              + " for it is sampled (default: 5m, or 60s on the default data; none with --epochs,"
              + " --seeds or checkpoints).")
  public @Nullable Duration budget;

  @Scope(role = COMPARISON, param = "epochs")
  @Option(
      names = "--epochs",
      paramLabel = "E",
      description =
          "Passes over the data by all workers together. Turns off the default early stopping and refinement (default: as planned; see train --explain).")
  public @Nullable Double epochs;

  @Scope(param = "batchSize")
  @Option(
      names = "--batch",
      paramLabel = "B",
      description =
          "Mini-batch size per worker; 0 for full batch (default: 4 to 128 rows, and up to thousands for"
              + " linear models on large data; see train --explain).")
  @Nullable Integer batch;

  @Scope(param = "stepSize")
  @Option(
      names = "--step-size",
      paramLabel = "A",
      defaultValue = "auto",
      converter = AutoOrNumber.class,
      description =
          "Initial step size, or auto: tuned on a sample or, with --optimizer, derived from"
              + " the scale of the data (default: ${DEFAULT-VALUE}).")
  @Nullable Double stepSize;

  @Scope(param = "schedule")
  @Option(
      names = "--schedule",
      paramLabel = "NAME",
      description =
          "Step-size decay: constant, inverse, inverse-sqrt (default: inverse-sqrt for sgd,"
              + " momentum, nesterov and adam, else constant).")
  StepSize.@Nullable Schedule schedule;

  @Scope(param = "optimizer")
  @Option(
      names = "--optimizer",
      paramLabel = "NAME",
      description =
          "sgd, momentum, nesterov, adagrad, adam or ftrl (default: AdaGrad with averaged weights,"
              + " where the algorithm allows it).")
  public @Nullable Optimizer optimizer;

  @Scope(commandLineOnly = true)
  @Option(
      names = "--ftrl",
      split = ",",
      hideParamSyntax = true,
      paramLabel = "BETA,L1,L2",
      description =
          "Parameters of --optimizer ftrl: beta, L1 and L2. These penalties are not part of"
              + " the objective (default: 1,0,0).")
  double @Nullable [] ftrl;

  @Scope(role = RUN, commandLineOnly = true)
  @Option(
      names = "--target",
      paramLabel = "F|METRIC=V",
      description =
          "Stop when the objective is at most F, or at a quality on validation rows: loss, auc, accuracy, rmse"
              + " or deviance, such as auc=0.8. A comparison ranks by the time to reach it.")
  @Nullable String targetText;

  @Scope(role = RUN)
  @Option(names = "--seed", description = "Random seed (default: ${DEFAULT-VALUE}).")
  public long seed = 1;

  @Scope(role = COMPARISON)
  @Option(
      names = "--seeds",
      paramLabel = "K",
      description =
          "Runs per mode, with consecutive seeds from --seed. Mini-batches, initial weights"
              + " and random delays vary; partitioning does not. The first run's model is saved"
              + " (default: compare repeats until the ranking is settled; 1 with --epochs).")
  public @Nullable Integer seeds;

  @Scope(role = COMPARISON)
  @Option(
      names = "--slow-worker",
      paramLabel = "W:Kx",
      description =
          "Make worker W a simulated straggler, K times slower, such as 3:10x; repeatable. With moving:Kx, another worker is slow in each epoch (default: the last worker at 5x in a comparison without --epochs).",
      split = ",")
  List<String> slowWorkers = List.of();

  @Scope(role = COMPARISON)
  @Option(
      names = "--pace",
      paramLabel = "D",
      description =
          "Throttle workers to a minimum epoch time, such as 200ms, to emulate separate"
              + " machines (default: none).")
  @Nullable Duration pace;

  @Scope(role = COMPARISON)
  @Option(
      names = "--compute-delay",
      paramLabel = "D",
      description =
          "Minimum time per mini-batch: fixed (5ms) or exponentially distributed with mean"
              + " D (exp:5ms).")
  @Nullable ComputeDelay computeDelay;

  @Scope(role = RUN)
  @Option(
      names = "--max-wait",
      paramLabel = "D",
      description =
          "Timeout for any wait during a run, except in Spark's queue (default: three times"
              + " spark.network.timeout).")
  @Nullable Duration maxWait;

  @Scope(role = COMPARISON)
  @Option(
      names = "--snapshots",
      paramLabel = "K",
      description =
          "Approximate number of trace points (default: 60; 10 in repeated runs and on large data).")
  @Nullable Integer snapshots;

  @Scope(role = RUN, param = "numReplicas")
  @Option(
      names = "--model-replicas",
      paramLabel = "N",
      description =
          "Copies of the model that take local steps on several cores each, instead of --workers (default: as planned; see train --explain).")
  public @Nullable Integer modelReplicas;

  /** Whether {@code workers} is only the minimum of one worker per task slot. */
  public boolean followsSlots;

  /** Whether the weights have to be collected. */
  public boolean savesModels;

  /** Null if a setting refers to one worker per task slot. */
  @Nullable ReplicaRequest replicas;

  public Stragglers stragglers = Stragglers.none();

  /** Null stands for auto. */
  static final class AutoOrNumber implements ITypeConverter<Double> {
    @Override
    public @Nullable Double convert(String text) {
      return text.equals("auto") ? null : Double.valueOf(text);
    }
  }

  /** Least time for a mini-batch, or the mean of a drawn one. */
  public record ComputeDelay(Duration time, boolean exponential) {
    /** Reads {@code 5ms} or {@code exp:5ms}. */
    public static ComputeDelay parse(String text) {
      boolean exponential = text.startsWith("exp:");
      return new ComputeDelay(
          OptionValues.duration(exponential ? text.substring(4) : text), exponential);
    }
  }

  /** Checks what can be checked before any data is read. */
  public void check() {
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
    Double objective = target();
    require(
        objective == null || Double.isFinite(objective),
        "--target: expected a finite number, got %s",
        targetText);
    QualityTarget unusedTarget = qualityTarget();
    requirePositive("--step-size", stepSize);
    require(
        maxWait == null || !maxWait.isZero(), "--max-wait: expected a positive duration, got 0");
    if (schedule != null) {
      Steps.check(stochasticOptimizer(), schedule);
    }
    Stragglers unused = parseStragglers();
  }

  /** Returns the objective to reach, or null; at most one of the two targets is set. */
  @Nullable Double target() {
    try {
      return targetText == null ? null : Double.valueOf(targetText);
    } catch (NumberFormatException e) {
      return null;
    }
  }

  public @Nullable QualityTarget qualityTarget() {
    try {
      return targetText == null || target() != null ? null : QualityTarget.parse(targetText);
    } catch (InvalidInputException e) {
      throw new InvalidInputException("--target: " + e.getMessage(), e);
    }
  }

  /** Returns true if the user named an objective or a held-out quality to reach. */
  public boolean hasTarget() {
    return targetText != null;
  }

  /** Sets what follows from the checked options, once the number of workers is known. */
  public void resolve(@Nullable ReplicaRequest asked, SparkConf conf) {
    replicas = asked;
    stragglers = parseStragglers();
    maxWait = maxWait != null ? maxWait : Timeouts.defaultMaxWait(conf);
  }

  public Duration maxWait() {
    return Objects.requireNonNull(maxWait);
  }

  Request.StepSettings steps() {
    return new Request.StepSettings(
        optimizer == null ? null : stochasticOptimizer(), stepSize, schedule, batch);
  }

  /** Returns the settings of a run whose steps are still to be chosen. */
  RunSettings settings() {
    return new RunSettings(
        workers,
        new Budget(
            Objects.requireNonNullElse(epochs, DEFAULT_EPOCHS),
            target(),
            null,
            Objects.requireNonNullElse(snapshots, DEFAULT_SNAPSHOTS)),
        new Steps(0, StepSize.constant(1), new AdaGrad()),
        seed,
        stragglers,
        maxWait());
  }

  /** Returns the number of replicas if the user or a checkpoint has fixed it. */
  @Nullable Integer numReplicas() {
    return replicas == null || replicas.count() == null ? null : replicas.count().value();
  }

  /** Fixes the number of workers; a fixed number of replicas changes too. */
  void fixWorkers(int number) {
    workers = number;
    followsSlots = false;
    if (replicas != null && replicas.count() != null) {
      replicas =
          new ReplicaRequest(new Choice<>(number, replicas.count().reason()), replicas.saved());
    }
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

  /** Returns who is slow, and how fast the others may be. */
  public Stragglers parseStragglers() {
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
            ? Stragglers.of(0, false, factors, seed)
            : Stragglers.of(computeDelay.time.toNanos(), computeDelay.exponential, factors, seed))
        .movingAmong(rotation);
  }
}
