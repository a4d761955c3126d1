package dev.triptych.report;

import static dev.triptych.core.InvalidInputException.require;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.triptych.core.OptionName;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TrainingRun.ShardLoad;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.commons.lang3.math.NumberUtils;
import org.jspecify.annotations.Nullable;

/**
 * The contents of {@code runs.json}: one problem, one data set, the runs. A field that has no
 * meaning for a run is absent, never null and never NaN. Readers accept fields they do not know, so
 * that later versions may add some; {@link #schema} changes when one changes its meaning.
 *
 * <p>Nobody changes the collections in it; {@link RunsJson} reads and writes it. A component must
 * be there in the file unless it is {@code @Nullable} or a collection, which is empty then.
 *
 * @param schema {@value #SCHEMA}, or less where an older version wrote it
 * @param command line that repeats the runs, if known
 * @param environment where the runs took place, if known
 * @param problem what was minimized
 * @param data what it was minimized on
 * @param protocol how the comparison was conducted, if known
 * @param runs at least one
 * @param fits absent unless the best-effort runs are those of whole fits
 */
public record RunsFile(
    int schema,
    @Nullable String command,
    @Nullable Environment environment,
    Problem problem,
    Data data,
    @Nullable Protocol protocol,
    List<Run> runs,
    @Nullable WholeFits fits) {

  /** The schema that this version writes; it reads older ones too. */
  public static final int SCHEMA = 3;

  public RunsFile {
    require(!runs.isEmpty(), "runs: expected at least one run");
    if (fits != null) {
      fits.check(runs.size());
    }
  }

  boolean isSimulated() {
    return environment != null && environment.isSimulated();
  }

  /** Returns the cores that Spark could use, or null if they are unknown or simulated. */
  @Nullable Integer cores() {
    return environment == null ? null : environment.cores;
  }

  /** Returns which rows were used, or null for all. */
  @Nullable String sample() {
    return protocol == null ? null : protocol.sample;
  }

  /** Returns the budget if a larger one would allow more runs, and not just enlarge a sample. */
  @Nullable Double limitingBudget() {
    return protocol == null || protocol.sample != null ? null : protocol.budgetSeconds;
  }

  /** Returns the labels of the modes without a single finished run. */
  List<String> unfinished() {
    return protocol == null ? List.of() : protocol.unfinished;
  }

  /** Returns what was simulated or throttled in a run, or an empty string for a real one. */
  public String conditions(Run run) {
    return Words.joined(
        "; ", isSimulated() ? "simulated" : "", run.slowed().throttle(), run.slowed().stragglers());
  }

  /** The runs under the current schema. */
  public RunsFile(
      @Nullable String command,
      @Nullable Environment environment,
      Problem problem,
      Data data,
      List<Run> runs) {
    this(SCHEMA, command, environment, problem, data, null, runs, null);
  }

  /**
   * Where the runs took place.
   *
   * @param master of Spark, such as {@code local[2]}; or what was simulated
   * @param cores that Spark may use in all, if known
   */
  public record Environment(
      String master,
      @Nullable Integer cores,
      @Nullable Integer executors,
      @Nullable Long executorHeapBytes) {
    public Environment(String master, @Nullable Integer cores) {
      this(master, cores, null, null);
    }

    private static final String SIMULATED = "simulated";

    /**
     * A cluster that is not there.
     *
     * @param bandwidth bits a second
     * @param latency seconds
     */
    public static Environment simulated(
        int workers, int perHost, double bandwidth, double latency) {
      return new Environment(
          "%s, %d workers on hosts with %s Mbit/s and %s ms%s"
              .formatted(
                  SIMULATED,
                  workers,
                  Words.significant(bandwidth / 1e6, 3),
                  Words.significant(latency * 1e3, 3),
                  perHost == 1 ? "" : ", " + perHost + " per host"),
          null);
    }

    /** Whether no run was measured. */
    public boolean isSimulated() {
      return master.startsWith(SIMULATED);
    }
  }

  /**
   * What was minimized.
   *
   * @param name such as {@code logistic}
   * @param lambda λ of the regularizer (λ/2)‖w‖²
   * @param intercept whether there is an unpenalized one
   * @param target objective at which runs stopped, if one was asked for
   * @param optimum f* = min F, if it is known
   * @param constant the objective of the best constant prediction, if known; since schema 3
   * @param heldOutConstant its loss on the held-out rows, if known; since schema 3
   */
  public record Problem(
      String name,
      double lambda,
      boolean intercept,
      @Nullable Double target,
      @Nullable Double optimum,
      @Nullable Double constant,
      @Nullable Double heldOutConstant) {
    /** Creates a problem whose levels refer to the initial weights. */
    public Problem(
        String name,
        double lambda,
        boolean intercept,
        @Nullable Double target,
        @Nullable Double optimum) {
      this(name, lambda, intercept, target, optimum, null, null);
    }

    public Problem withOptimum(@Nullable Double value) {
      return new Problem(name, lambda, intercept, target, value, constant, heldOutConstant);
    }

    public Problem withConstant(@Nullable Double objective, @Nullable Double heldOutLoss) {
      return new Problem(name, lambda, intercept, target, optimum, objective, heldOutLoss);
    }
  }

  /**
   * What the objective was minimized on.
   *
   * @param name in the words of {@code --data}, if there is one
   * @param rows training examples
   * @param features d
   * @param nonzeros stored values in the training set
   * @param testRows test examples, if there is a test set
   * @param details what else the objective depends on, such as the scaling or the L1 penalty, and
   *     {@value #PARTITION}, on which it does not
   */
  public record Data(
      @Nullable String name,
      long rows,
      long features,
      long nonzeros,
      @Nullable Long testRows,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, String> details) {
    /** The detail that says how examples were dealt to workers. */
    public static final String PARTITION = "partition";

    public Data {
      require(rows >= 1, "rows: expected at least 1, got %s", rows);
    }

    /** The same for runs that were partitioned differently. */
    Data withoutPartition() {
      Map<String, String> common = new LinkedHashMap<>(details);
      common.remove(PARTITION);
      return new Data(name, rows, features, nonzeros, testRows, common);
    }
  }

  /**
   * One run. See {@link dev.triptych.core.training.TrainingRun} for the fields of the same name;
   * {@link Runs#of} converts.
   *
   * @param stopReason {@code completed}, {@code target-reached}, {@code out-of-time} or {@value
   *     #DIVERGED}
   * @param finalObjective F of the final weights; absent if not finite
   * @param finalTestMetrics such as {@code accuracy} by name; absent without a test set
   * @param secondsToTarget when the trace first was at or below the target; absent without one, or
   *     when it was never reached
   * @param shards what each shard of the servers had to do, if there were servers
   * @param counters what else the mode counted, such as {@code discardedGradients}, by name
   * @param graph over which nodes gossiped, if they did and it can be drawn
   * @param timeline what each worker did when, if that was recorded
   * @param source which of several merged files the run came from, if it did
   * @param slowdown artificial delays, if there were any
   * @param recipe how to train like this run, if known
   * @param plan how the run was configured, and why; empty if it has no plan
   * @param trace finite objectives only, ascending in updates
   */
  public record Run(
      String mode,
      String algorithm,
      Map<String, String> settings,
      long seed,
      Map<String, String> versions,
      String stopReason,
      @Nullable Long divergedAtUpdate,
      @Nullable Double finalObjective,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Double> finalTestMetrics,
      @Nullable Double secondsToTarget,
      double trainSeconds,
      @Nullable Long updates,
      @Nullable Long batches,
      @Nullable Long bytesSent,
      @Nullable Long bytesReceived,
      @Nullable Staleness staleness,
      @Nullable Double consensusDistance,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Worker> workers,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<ShardLoad> shards,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Long> counters,
      @Nullable Graph graph,
      @Nullable Timeline timeline,
      @Nullable String source,
      @Nullable Slowdown slowdown,
      @Nullable Recipe recipe,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Decision> plan,
      List<Point> trace) {
    /** {@link #stopReason} of a run whose weights or objective left the finite numbers. */
    public static final String DIVERGED = "diverged";

    /** The setting that names the metric beside the held-out loss, such as {@code AUC}. */
    public static final String HELD_OUT_METRIC = "held-out-metric";

    /** The setting with the best constant's value in the metric of the verdict's table. */
    public static final String CONSTANT_METRIC = "constant-metric";

    /** The setting that is {@link #NEAR_BEST} or a quality target if held-out quality ranks. */
    public static final String RANKED_BY = "ranked-by";

    public static final String NEAR_BEST = "held-out loss";

    /** The setting of a run that could stop at the level, which earlier runs had set. */
    public static final String HELD_OUT_STOP = "held-out-stop";

    public Run {
      String legacy = settings.get("stragglers");
      if (slowdown == null && legacy != null) {
        Slowdown parsed = Slowdown.ofLegacySetting(legacy);
        slowdown = parsed.equals(Slowdown.NONE) ? null : parsed;
      }
    }

    Slowdown slowed() {
      return slowdown == null ? Slowdown.NONE : slowdown;
    }

    /** Returns that of gossip's graph, or NaN. */
    double spectralGap() {
      return graph != null
          ? graph.spectralGap
          : NumberUtils.toDouble(settings.get("spectral-gap"), Double.NaN);
    }

    /** Returns true if gossip's graph allows no consensus; a smaller gap is a rounding error. */
    boolean cannotAgree() {
      return spectralGap() < 1e-12;
    }

    /** Returns the rule for stale gradients, or an empty string if they count in full. */
    String delayRule() {
      String rule = settings.getOrDefault("delay-rule", "none");
      return rule.equals("none") ? "" : rule;
    }

    boolean isModelParallel() {
      return "model".equals(settings.get("parallelism"));
    }

    /** Returns true if it only compares the architectures, and so does not bear on the advice. */
    @JsonIgnore
    public boolean isExtra() {
      return Question.of(this) == Question.SAME_OPTIMIZER;
    }

    /** Returns the passes of the whole run, or null without a trace. */
    @Nullable Double passes() {
      return trace.isEmpty() ? null : (Double) trace.get(trace.size() - 1).epochs;
    }

    boolean has(Phase phase) {
      return trace.stream().anyMatch(point -> phase.optionName().equals(point.phase));
    }

    /** The same run, with the name of where it came from. */
    public Run from(String label) {
      ObjectNode fields = RunsJson.MAPPER.valueToTree(this);
      return RunsJson.MAPPER.convertValue(fields.put("source", label), Run.class);
    }

    /** Whether it is MLlib's own estimator, which is not ranked. */
    boolean isYardstick() {
      return mode.equals("mllib");
    }

    public boolean diverged() {
      return stopReason.equals(DIVERGED);
    }

    /** The lowest objective of the trace; infinite for an empty one. */
    public double lowestObjective() {
      return trace.stream().mapToDouble(Point::objective).min().orElse(Double.POSITIVE_INFINITY);
    }
  }

  /**
   * Staleness of applied gradients.
   *
   * @param histogram entry τ counts the gradients of staleness τ; the last possible entry also
   *     holds all larger ones
   */
  public record Staleness(List<Long> histogram, double mean, long max) {}

  /**
   * Who heard whom.
   *
   * @param nodes n
   * @param directed whether an edge carries messages one way only
   * @param spectralGap 1 − ρ of the mixing weights, in the mean over a period
   * @param exactAfterRounds rounds after which averaging alone is exact; absent if never
   * @param rounds round by round, until they repeat, a list of edges [from, to]; an undirected edge
   *     is there once
   * @param contraction curves that only schema 1 has; preserved but not displayed
   */
  public record Graph(
      int nodes,
      boolean directed,
      double spectralGap,
      @Nullable Integer exactAfterRounds,
      List<List<List<Integer>>> rounds,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, List<Double>> contraction) {}

  /**
   * One trace point; see {@link dev.triptych.core.training.TracePoint}.
   *
   * @param phase that led to the point: {@code warm-start}, {@code main}, {@code refinement},
   *     {@code best-weights}, {@code pruning} or {@code intercept}; absent if the run has no plan
   * @param validationMetric AUC, accuracy, RMSE or deviance, by the kind of label
   */
  public record Point(
      double seconds,
      double epochs,
      long updates,
      double objective,
      @Nullable Double testMetric,
      @Nullable Long bytes,
      @Nullable Double consensusDistance,
      @Nullable Integer maxStaleness,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Double> nodeObjectives,
      @Nullable String phase,
      @Nullable Double validationLoss,
      @Nullable Double validationMetric) {}

  /** What one worker did; see {@link dev.triptych.core.training.TrainingRun.WorkerActivity}. */
  public record Worker(
      int worker,
      long batches,
      double computeSeconds,
      double waitSeconds,
      @Nullable Staleness staleness) {}

  /**
   * What the workers did when; see {@link dev.triptych.core.training.Timeline}.
   *
   * @param unit {@value #SECONDS}, on the training clock
   * @param windows stretches of time [from, to] of which all workers have all spans
   */
  public record Timeline(
      String unit,
      List<TimelineWorker> workers,
      boolean sampled,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<List<Double>> windows) {
    /** The only unit. */
    public static final String SECONDS = "seconds";
  }

  /**
   * One worker's time.
   *
   * @param spans ascending, without overlap; all of them, or those in the windows
   * @param totals of all spans
   */
  public record TimelineWorker(int worker, List<Span> spans, SpanTotals totals) {}

  /** An array: from, to, and {@code computing}, {@code communicating} or {@code waiting}. */
  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"start", "end", "activity"})
  public record Span(double start, double end, String activity) {
    public Span {
      require(
          start >= 0 && end >= start && Double.isFinite(end),
          "spans: expected 0 <= start <= end, got %s, %s",
          start,
          end);
    }
  }

  /** Seconds by activity. */
  public record SpanTotals(double computing, double communicating, double waiting) {}

  /**
   * How a comparison was conducted, where its runs cannot show it.
   *
   * @param ending {@value #COMPLETE}, {@value #OUT_OF_TIME} or {@value #INTERRUPTED}
   * @param budgetSeconds the time that it was allowed, if there was a limit
   * @param sample which rows were used, if not all
   * @param approximateOptimum whether the optimum is too rough for the finest level
   * @param unfinished modes without a single finished run
   * @param likeForLike a command that compares the modes with one optimizer
   * @param failures why modes could not train the model, or failed, by their labels
   */
  public record Protocol(
      String ending,
      @Nullable Double budgetSeconds,
      @Nullable String sample,
      boolean approximateOptimum,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> unfinished,
      @Nullable String likeForLike,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, String> failures) {

    /** All runs that were needed or requested took place. */
    public static final String COMPLETE = "complete";

    /** More runs were needed or requested than the budget allowed. */
    public static final String OUT_OF_TIME = "out-of-time";

    /** It was stopped, it failed, or it was still running when the file was written. */
    public static final String INTERRUPTED = "interrupted";

    /** Ends the label of a run that only compares the architectures. */
    public static final String SAME_OPTIMIZER_SUFFIX = " (same optimizer)";
  }

  /**
   * How to train like one run, without its artificial delays.
   *
   * @param command a {@code train} command; absent if the data exists only in one Spark session
   * @param estimator constructor call in Python; absent if no estimator has this objective
   * @param commandLineOnly options of the run that estimators have no param for
   */
  public record Recipe(
      @Nullable String command,
      @Nullable String estimator,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> commandLineOnly) {}

  /**
   * How the workers of a run were slowed down on purpose.
   *
   * @param seconds minimum time of a pass or a mini-batch; absent if workers were not throttled
   * @param per {@code pass} or {@code batch}
   * @param factors one for each simulated straggler
   */
  public record Slowdown(@Nullable Double seconds, @Nullable String per, List<Double> factors) {
    static final Slowdown NONE = new Slowdown(null, null, List.of());

    private static final Pattern LEGACY_FACTOR =
        Pattern.compile("worker \\d+:? (\\d+(?:\\.\\d+)?)x");
    private static final Pattern LEGACY_DELAY =
        Pattern.compile("every (pass|batch) >= (?:exp:)?(\\d+(?:\\.\\d+)?) ms");

    /** Returns null if no worker is slowed down. */
    public static @Nullable Slowdown of(Stragglers stragglers) {
      if (stragglers.isNone()) {
        return null;
      }
      List<Double> factors = stragglers.factors().values().stream().filter(f -> f > 1).toList();
      return stragglers.delayNanos() == 0
          ? new Slowdown(null, null, factors)
          : new Slowdown(
              (double) stragglers.delayNanos() / 1e9,
              stragglers.isPerPass() ? "pass" : "batch",
              factors);
    }

    /** Migrates a run of the first releases, which stored only this text. */
    static Slowdown ofLegacySetting(String text) {
      List<Double> factors =
          LEGACY_FACTOR.matcher(text).results().map(slow -> Double.valueOf(slow.group(1))).toList();
      Matcher delay = LEGACY_DELAY.matcher(text);
      return delay.find()
          ? new Slowdown(Double.parseDouble(delay.group(2)) / 1e3, delay.group(1), factors)
          : new Slowdown(null, null, factors);
    }

    boolean hasStragglers() {
      return !factors.isEmpty();
    }

    /**
     * Returns text such as {@code a simulated straggler (five times slower)}, or an empty string.
     */
    String stragglers() {
      return switch (factors.size()) {
        case 0 -> "";
        case 1 -> "a simulated straggler (" + Words.times(factors.get(0)) + " slower)";
        default -> factors.size() + " simulated stragglers";
      };
    }

    /** Returns text such as {@code throttled to 150 ms per pass}, or an empty string. */
    String throttle() {
      return seconds == null ? "" : "throttled to " + Words.seconds(seconds) + " per " + per;
    }
  }

  /** What a run of a comparison is meant to show. */
  public enum Question implements OptionName {
    /** Which mode is fastest with its own default plan. */
    BEST_EFFORT,
    /** Which architecture is fastest with one optimizer, batch size and step size. */
    SAME_OPTIMIZER,
    /** The mode's own plan has the steps that all modes share. */
    BOTH;

    /** The setting of a run that names its question. */
    public static final String SETTING = "question";

    /** Returns null if the run's comparison did not distinguish the questions. */
    public static @Nullable Question of(Run run) {
      return Arrays.stream(values())
          .filter(each -> each.optionName().equals(run.settings().get(SETTING)))
          .findFirst()
          .orElse(null);
    }

    @JsonValue
    @Override
    public String optionName() {
      return OptionName.super.optionName();
    }

    String title() {
      return this == BEST_EFFORT ? "Best effort" : "Same optimizer";
    }
  }

  /** Returns true if the budget kept the whole fits to a part of the rows. */
  public boolean usesSample() {
    return sample() != null || (fits != null && fits.fitShare() != null && fits.fitShare() < 1);
  }
}
