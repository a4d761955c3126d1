package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.experiment.OptionGroup.copy;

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
 * A validated description of a training or a comparison. Its variations work on copies of the
 * options.
 *
 * @param simulated the cost model of a simulation; null for real runs
 * @param arguments the options that it came from, for the commands in its report
 * @param estimator if not null, it defines the problem in place of the options
 */
public record Experiment(
    ComparisonOptions comparison,
    ProblemSpec problem,
    RunOptions run,
    SyncOptions sync,
    AsyncOptions async,
    GossipOptions gossip,
    @Nullable Costs simulated,
    Arguments arguments,
    @Nullable ComparedEstimator estimator) {
  /** Linear models with more weights are saved by an executor, without passing the driver. */
  public static final int MAX_COLLECTED = TrainingSession.MAX_CONDITIONED_PARAMETERS;

  public List<Mode> modes() {
    return comparison.modes;
  }

  /** Returns false for a training, which is run for its model rather than its time. */
  public boolean compares() {
    return comparison.compares;
  }

  public boolean savesModels() {
    return run.savesModels;
  }

  /** Returns true if runs end at a level of suboptimality instead of after some epochs. */
  boolean isRace() {
    return compares() && run.epochs == null;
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
        && !comparison.noWholeFits
        && !run.hasTarget()
        && run.stragglers.isNone()
        && (estimator != null || modes().stream().filter(mode -> mode != Mode.MLLIB).count() > 1);
  }

  /**
   * Returns the {@code train} command of one variant of this comparison.
   *
   * @param numReplicas null to leave them to the options and the planner
   */
  Experiment training(Variant variant, @Nullable Choice<Integer> numReplicas) {
    Mode mode = variant.mode();
    String conflict = arguments.conflictWithReplicas(List.of(mode));
    Choice<Integer> count =
        numReplicas != null || run.replicas == null ? numReplicas : run.replicas.count();
    Experiment copy = withCosts(null);
    copy.comparison.modes = List.of(mode);
    copy.comparison.compares = false;
    copy.run.replicas =
        conflict != null ? ReplicaRequest.ruledOutBy(conflict) : new ReplicaRequest(count, null);
    copy.run.seeds = 1;
    copy.run.budget = null;
    copy.sync.parallelisms =
        List.of(variant.isModelParallel() ? Parallelism.MODEL : Parallelism.DATA);
    if (mode == Mode.ASYNC) {
      copy.async.transports = List.of(variant.transport());
    } else if (mode == Mode.GOSSIP) {
      copy.gossip.algorithmNames = List.of(variant.way());
    }
    return copy;
  }

  /** Returns true for a simulation without replicas. */
  boolean simulatesWorkers() {
    return simulated != null && run.numReplicas() == null;
  }

  /** Returns true if runs can hold out rows and prevent overfitting, which MLlib's cannot. */
  public boolean mayValidate() {
    return (!compares() || isPlannedRace()) && !modes().contains(Mode.MLLIB);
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
    return run.seeds == null;
  }

  /** Returns the time limit of the whole experiment, or null. */
  public @Nullable Duration budget() {
    return run.budget;
  }

  /** Returns the same experiment on a fixed number of workers. */
  public Experiment withWorkers(int workers) {
    Experiment copy = withCosts(simulated);
    copy.run.fixWorkers(workers);
    return copy;
  }

  /** Returns the same experiment with only these stragglers, and no runs without them. */
  public Experiment withOnlyStragglers(Map<Integer, Double> factors) {
    Experiment copy = withCosts(simulated);
    copy.run.stragglers = run.stragglers.withSlowWorkers(factors);
    copy.comparison.noControl = true;
    copy.comparison.noWholeFits = true;
    return copy;
  }

  /**
   * Returns one of several comparisons that share the budget. It times only the modes' own plans,
   * and saves no models.
   */
  public Experiment ofSweep(int count) {
    Experiment copy = ofOwnPlans(simulated, arguments);
    copy.run.budget = run.budget == null ? null : run.budget.dividedBy(count);
    return copy;
  }

  /** Returns real, undelayed runs of a simulation's plans on a few workers. */
  public Experiment real(int workers, Duration limit) {
    Map<String, String> options = new LinkedHashMap<>(arguments.options());
    RatingsProblemLoader.keepSingleRatings(this, options);
    Experiment copy =
        ofOwnPlans(null, new Arguments(arguments.command(), options, arguments.scopes()));
    copy.run.fixWorkers(workers);
    copy.run.stragglers = Stragglers.none();
    copy.run.seeds = isRace() ? null : (Integer) 1;
    copy.run.budget = limit;
    // This graph exists for any number of nodes.
    copy.gossip.topology = GossipOptions.DEFAULT_TOPOLOGY;
    copy.gossip.mixing = null;
    copy.gossip.allowDisconnected = false;
    return copy;
  }

  private Experiment ofOwnPlans(@Nullable Costs costs, Arguments given) {
    Experiment copy = with(costs, given);
    copy.comparison.noControl = true;
    copy.comparison.bestEffortOnly = true;
    copy.comparison.noWholeFits = true;
    copy.run.savesModels = false;
    return copy;
  }

  /** Returns the same experiment, neither saved in checkpoints nor resumed. */
  public Experiment withoutCheckpoints() {
    Experiment copy = withCosts(simulated);
    copy.async.checkpointDir = null;
    copy.async.checkpointEvery = null;
    copy.async.resume = null;
    return copy;
  }

  /** Returns the same simulation on another network. */
  public Experiment withNetwork(UnaryOperator<Costs.Network> change) {
    Costs costs = Objects.requireNonNull(simulated, "not a simulation");
    return withCosts(costs.with(change.apply(costs.network())));
  }

  /** Returns a copy that is simulated with these costs, or is real if they are null. */
  public Experiment withCosts(@Nullable Costs costs) {
    return with(costs, arguments);
  }

  private Experiment with(@Nullable Costs costs, Arguments given) {
    return new Experiment(
        copy(comparison),
        problem,
        copy(run),
        copy(sync),
        copy(async),
        copy(gossip),
        costs,
        given,
        estimator);
  }
}
