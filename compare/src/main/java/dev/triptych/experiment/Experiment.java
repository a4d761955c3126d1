package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.train.Durability;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.virtual.Costs;
import dev.triptych.ml.training.TrainingSession;
import dev.triptych.sync.Parallelism;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * An immutable, validated description of a training or a comparison.
 *
 * @param compares false for a training, which is run for its model rather than its time
 * @param savesModels whether the weights have to be collected
 * @param simulated the cost model of a simulation; null for real runs
 * @param arguments the options that it came from, for the commands in its report
 * @param estimator if not null, it defines the problem in place of the options
 */
public record Experiment(
    List<Mode> modes,
    ProblemSpec problem,
    RunSpec run,
    SyncSpec sync,
    AsyncSpec async,
    GossipSpec gossip,
    boolean compares,
    Repetitions repetitions,
    boolean savesModels,
    @Nullable Costs simulated,
    Arguments arguments,
    @Nullable ComparedEstimator estimator) {
  /** Linear models with more weights are saved by an executor, without passing the driver. */
  public static final int MAX_COLLECTED = TrainingSession.MAX_CONDITIONED_PARAMETERS;

  public Experiment {
    modes = List.copyOf(modes);
  }

  /** Returns true if runs end at a level of suboptimality instead of after some epochs. */
  boolean isRace() {
    return compares() && run.epochs() == null;
  }

  /**
   * Returns true for a race from the start, whose modes have their default plans. A simulation of
   * workers is one only if held-out rows rank it.
   */
  boolean isPlannedRace() {
    Durability saved = async.durability();
    return isRace()
        && (!simulatesWorkers()
            || problem.model().isFlexible()
            || problem.hasValidation()
            || run.qualityTarget() != null)
        && saved.checkpoints() == null
        && saved.resumeFrom() == null;
  }

  /**
   * Returns true if whole fits decide between the modes. With a target, fixed epochs or artificial
   * delays, the user has asked about the training steps instead.
   */
  boolean timesWholeFits() {
    return isPlannedRace()
        && simulated == null
        && repetitions.recommends()
        && !run.hasTarget()
        && run.stragglers().isNone()
        && (estimator != null || modes.stream().filter(mode -> mode != Mode.MLLIB).count() > 1);
  }

  /**
   * Returns the {@code train} command of one variant of this comparison.
   *
   * @param numReplicas null to leave them to the options and the planner
   */
  Experiment training(Variant variant, @Nullable Choice<Integer> numReplicas) {
    Mode mode = variant.mode();
    String conflict = arguments.conflictWithReplicas(List.of(mode));
    ReplicaRequest replicas =
        conflict != null
            ? ReplicaRequest.ruledOutBy(conflict)
            : new ReplicaRequest(
                numReplicas != null || run.replicas() == null
                    ? numReplicas
                    : run.replicas().count(),
                null);
    return new Experiment(
        List.of(mode),
        problem,
        run.ofTraining(replicas),
        sync.with(variant.isModelParallel() ? Parallelism.MODEL : Parallelism.DATA),
        mode == Mode.ASYNC ? async.with(variant.transport()) : async,
        mode == Mode.GOSSIP ? gossip.withOnly(variant.way()) : gossip,
        false,
        new Repetitions(1, null, false, true, true),
        savesModels,
        null,
        arguments,
        estimator);
  }

  /** Returns true for a simulation without replicas. */
  boolean simulatesWorkers() {
    return simulated != null && run.numReplicas() == null;
  }

  /** Returns true if runs can hold out rows and prevent overfitting, which MLlib's cannot. */
  public boolean mayValidate() {
    return (!compares || isPlannedRace()) && !modes.contains(Mode.MLLIB);
  }

  /** Refuses a quality target in another metric than that of the labels. */
  public void checkTarget(LabelKind labels, String modelName) {
    QualityTarget target = run.qualityTarget();
    Metric usual = Metric.usualFor(labels);
    require(
        target == null || target.metric() == null || target.metric() == usual,
        "--target: expected loss or %s for %s, got %s",
        QualityTarget.name(usual),
        modelName,
        target);
  }

  /** Returns true if runs are repeated until the ranking is settled. */
  public boolean isAdaptive() {
    return repetitions.seeds() == null;
  }

  /** Returns the time limit of the whole experiment, or null. */
  public @Nullable Duration budget() {
    return repetitions.budget();
  }

  /** Returns the same experiment on a fixed number of workers. */
  public Experiment withWorkers(int workers) {
    return with(run.withWorkers(workers), repetitions, simulated);
  }

  /** Returns the same experiment with only these stragglers, and no runs without them. */
  public Experiment withOnlyStragglers(Map<Integer, Double> factors) {
    return with(
        run.withStragglers(run.stragglers().withSlowWorkers(factors)),
        new Repetitions(
            repetitions.seeds(),
            repetitions.budget(),
            false,
            repetitions.isBestEffortOnly(),
            false),
        simulated);
  }

  /**
   * Returns one of several comparisons that share the budget. It times only the modes' own plans,
   * and saves no models.
   */
  public Experiment ofSweep(int count) {
    Duration budget = budget();
    return new Experiment(
        modes,
        problem,
        run,
        sync,
        async,
        gossip,
        compares,
        new Repetitions(
            repetitions.seeds(),
            budget == null ? null : budget.dividedBy(count),
            false,
            true,
            false),
        false,
        simulated,
        arguments,
        estimator);
  }

  /** Returns the same simulation on another network. */
  public Experiment withNetwork(UnaryOperator<Costs.Network> change) {
    Costs costs = Objects.requireNonNull(simulated, "not a simulation");
    return with(run, repetitions, costs.with(change.apply(costs.network())));
  }

  /** Returns the same simulation with other costs. */
  public Experiment withCosts(Costs costs) {
    return with(run, repetitions, costs);
  }

  /** Returns real, undelayed runs of a simulation's plans on a few workers. */
  public Experiment real(int workers, Duration limit) {
    Map<String, String> options = new LinkedHashMap<>(arguments.options());
    RatingsProblemLoader.keepSingleRatings(this, options);
    return new Experiment(
        modes,
        problem,
        run.withWorkers(workers).withStragglers(Stragglers.none()),
        sync,
        async,
        gossip.withDefaultGraph(),
        true,
        new Repetitions(isRace() ? null : (Integer) 1, limit, false, true, false),
        false,
        null,
        new Arguments(arguments.command(), options),
        null);
  }

  /** Returns the same experiment, neither saved in checkpoints nor resumed. */
  public Experiment withoutCheckpoints() {
    return with(run, async.withoutCheckpoints(), repetitions, simulated);
  }

  private Experiment with(RunSpec newRun, Repetitions newRepetitions, @Nullable Costs costs) {
    return with(newRun, async, newRepetitions, costs);
  }

  private Experiment with(
      RunSpec newRun, AsyncSpec newAsync, Repetitions newRepetitions, @Nullable Costs costs) {
    return new Experiment(
        modes,
        problem,
        newRun,
        sync,
        newAsync,
        gossip,
        compares,
        newRepetitions,
        savesModels,
        costs,
        arguments,
        estimator);
  }
}
