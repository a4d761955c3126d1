package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.experiment.ComparisonKeys.BEST_EFFORT_ONLY;
import static dev.triptych.experiment.ComparisonKeys.BUDGET;
import static dev.triptych.experiment.ComparisonKeys.COMPARES;
import static dev.triptych.experiment.ComparisonKeys.FOLLOWS_SLOTS;
import static dev.triptych.experiment.ComparisonKeys.MODES;
import static dev.triptych.experiment.ComparisonKeys.NO_CONTROL;
import static dev.triptych.experiment.ComparisonKeys.NO_WHOLE_FITS;
import static dev.triptych.experiment.ComparisonKeys.SAVES_MODELS;
import static dev.triptych.experiment.ComparisonKeys.SEEDS;
import static dev.triptych.experiment.ComparisonKeys.STRAGGLERS;
import static dev.triptych.ml.settings.Keys.LAYOUT;

import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.ValidationRequest;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.virtual.Costs;
import dev.triptych.ml.settings.Key;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.settings.Settings;
import dev.triptych.ml.stored.SavedPlan;
import dev.triptych.ml.training.ModeRunner;
import dev.triptych.spark.data.DataDistribution;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.jspecify.annotations.Nullable;

/**
 * A validated description of a training or a comparison.
 *
 * @param settings of {@link Keys} and {@link ComparisonKeys}; those of a {@link Variant} follow
 * @param simulated the cost model of a simulation; null for real runs
 * @param arguments the options that it came from, for the commands in its report
 * @param estimator if not null, it defines the problem in place of the options
 */
public record Experiment(
    Settings settings,
    ProblemOptions problem,
    @Nullable Costs simulated,
    Arguments arguments,
    @Nullable ComparedEstimator estimator) {
  /** Linear models with more weights are saved by an executor, without passing the driver. */
  public static final int MAX_COLLECTED = CostModel.MAX_COLLECTED_WEIGHTS;

  public List<Mode> modes() {
    return settings.all(MODES);
  }

  /** Returns false for a training, which is run for its model rather than its time. */
  public boolean compares() {
    return settings.get(COMPARES);
  }

  public boolean savesModels() {
    return settings.get(SAVES_MODELS);
  }

  public long seed() {
    return settings.get(Keys.SEED);
  }

  /** Returns the workers, or their minimum if there is one per task slot. */
  public int workers() {
    return settings.get(Keys.WORKERS);
  }

  /** Returns the epochs that the user has set, or null. */
  @Nullable Double epochs() {
    return settings.explicit(Keys.EPOCHS);
  }

  public Stragglers stragglers() {
    return settings.get(STRAGGLERS);
  }

  /** Returns the objective or the held-out quality to reach, if any. */
  public Keys.Target target() {
    return settings.get(Keys.TARGET);
  }

  public boolean hasTarget() {
    return settings.isSet(Keys.TARGET);
  }

  /** Returns the number of replicas if the user or a checkpoint has fixed it. */
  @Nullable Integer numReplicas() {
    Choice<Integer> count = fixedReplicas();
    return count == null ? null : count.value();
  }

  private @Nullable Choice<Integer> fixedReplicas() {
    return settings.isSet(LAYOUT) ? settings.get(LAYOUT).count() : null;
  }

  /** Returns the settings of a run whose steps are still to be planned. */
  RunSettings run() {
    return settings.run(workers()).with(stragglers());
  }

  /** Returns true if runs are repeated until the ranking is settled. */
  public boolean isAdaptive() {
    return settings.find(SEEDS) == null;
  }

  /** Returns the time limit of the whole experiment, or null. */
  public @Nullable Duration budget() {
    return settings.find(BUDGET);
  }

  /** Returns true if runs end at a level of suboptimality instead of after some epochs. */
  boolean isRace() {
    return compares() && epochs() == null;
  }

  /**
   * Returns true for a race from the start, whose modes have their default plans. A simulation of
   * workers is one only if held-out rows rank it.
   */
  boolean isPlannedRace() {
    return isRace()
        && (!simulatesWorkers()
            || problem.model.canOverfit()
            || problem.hasValidation()
            || target().quality() != null)
        && !settings.usesCheckpoints();
  }

  /**
   * Returns true if whole fits decide between the modes. With a target, fixed epochs or artificial
   * delays, the user has asked about the training steps instead.
   */
  boolean timesWholeFits() {
    return isPlannedRace()
        && simulated == null
        && !settings.isSet(NO_WHOLE_FITS)
        && !hasTarget()
        && stragglers().isNone()
        && (estimator != null || modes().stream().filter(mode -> mode != Mode.MLLIB).count() > 1);
  }

  /** Returns true for a simulation without replicas. */
  boolean simulatesWorkers() {
    return simulated != null && numReplicas() == null;
  }

  /** Returns true if runs can hold out rows and prevent overfitting, which MLlib's cannot. */
  public boolean mayValidate() {
    return (!compares() || isPlannedRace()) && !modes().contains(Mode.MLLIB);
  }

  /** Translates the options that concern overfitting. */
  ValidationRequest validationRequest() {
    return !mayValidate()
        ? ValidationRequest.NONE
        : new ValidationRequest(
            problem.model.canOverfit(),
            problem.validationData() != null,
            problem.validationShare(),
            null,
            arguments.has("--lambda") || arguments.has("--elastic-net"),
            Stream.of(Keys.SYNC_ALGORITHM, Keys.OPTIMIZER, Keys.LOCAL_PASSES, Keys.TOLERANCE)
                .anyMatch(settings::isSet),
            null,
            target().quality());
  }

  /** An estimator keeps its penalty and its steps even where a comparison holds out no rows. */
  private ValidationRequest restricted(ValidationRequest ofEstimator) {
    return new ValidationRequest(
        ofEstimator.canOverfit(),
        mayValidate() && ofEstimator.hasValidationRows(),
        mayValidate() ? ofEstimator.validationFraction() : (Double) 0.0,
        ofEstimator.weightDecay(),
        ofEstimator.isPenaltySet(),
        ofEstimator.isAlgorithmSet(),
        null,
        target().quality());
  }

  /**
   * Completes the settings of one fit. A race differs from a training only in the settings that it
   * states here.
   *
   * @param own the experiment's settings, with one mode and algorithm
   */
  Settings ofFit(Settings own, ValidationRequest ofProblem) {
    Settings fit =
        own.with(Keys.VALIDATION_REQUEST, estimator == null ? ofProblem : restricted(ofProblem))
            .with(Keys.MIN_WORKERS, workers())
            .with(Keys.OUTPUT, Request.Output.MODEL.streaming(true));
    if (estimator != null && !estimator.given().alwaysUsesStepSize()) {
      fit = fit.withoutForeignStepSize();
    }
    return !compares()
        ? fit
        : fit.with(Keys.SHARES_ROWS, true)
            // Its bytes are compared, and calibrate the simulator.
            .with(Keys.SPREADS, true)
            .with(Keys.OUTPUT, new Request.Output(true, true, true, false))
            .with(Keys.EPOCHS, own.get(Keys.EPOCHS), "limits of the comparison")
            .with(Keys.TOLERANCE, own.get(Keys.TOLERANCE))
            .with(Keys.REFINEMENT, false, "comparisons time each mode alone");
  }

  /** Returns what a variant asks of the planner. */
  Request request(Variant variant) {
    return ModeRunner.of(ofFit(variant.settings(this), validationRequest())).request();
  }

  /** Returns the request for which the rows are laid out. Any layout suits full passes. */
  Request layout(@Nullable Choice<Integer> workers, ValidationRequest ofProblem) {
    List<Variant> variants = Variant.all(this);
    Variant variant =
        variants.stream()
            .filter(each -> each.mode() == Mode.ASYNC || each.mode() == Mode.GOSSIP)
            .findFirst()
            .orElse(variants.get(0));
    return ModeRunner.of(ofFit(variant.settings(this), ofProblem).with(Keys.FIXED_WORKERS, workers))
        .request();
  }

  Request layout(@Nullable Choice<Integer> workers) {
    return layout(workers, validationRequest());
  }

  /** Refuses a quality target in another metric than that of the labels. */
  public void checkTarget(LabelKind labels, String modelName) {
    QualityTarget target = target().quality();
    Metric usual = Metric.usualFor(labels);
    require(
        target == null || target.metric() == null || target.metric() == usual,
        "--target: expected loss or %s for %s, got %s",
        QualityTarget.name(usual),
        modelName,
        target);
  }

  /** Returns the plan of the first mode and gossip algorithm that resumes a checkpoint. */
  public static SavedPlan saved(Settings settings, Configuration conf) {
    return settings.all(MODES).stream()
        .sorted(Comparator.reverseOrder())
        .flatMap(
            mode ->
                settings.all(Keys.GOSSIP_ALGORITHM).stream()
                    .map(
                        name ->
                            settings
                                .with(Keys.MODE, mode.architecture())
                                .replacing(Keys.GOSSIP_ALGORITHM, name)))
        .map(candidate -> ModeRunner.of(candidate).saved(conf))
        .filter(SavedPlan::exists)
        .findFirst()
        .orElse(SavedPlan.NONE);
  }

  /** Returns the first option that rules out replicas in one of the modes, or null. */
  public @Nullable String conflictWithReplicas() {
    Settings ofModel = settings.with(Keys.CAN_OVERFIT, problem.model.canOverfit());
    return modes().stream()
        .flatMap(
            mode ->
                Stream.ofNullable(
                    ofModel.with(Keys.MODE, mode.architecture()).conflictWithReplicas()))
        .min(Comparator.comparing(settings.keys()::indexOf))
        .map(Key::toString)
        .orElse(problem.partition.equals(DataDistribution.IID) ? null : "--partition");
  }

  /**
   * Returns the {@code train} command of one variant of this comparison.
   *
   * @param numReplicas null to leave them to the options and the planner
   */
  Experiment training(Variant variant, @Nullable Choice<Integer> numReplicas) {
    String conflict = with(settings.with(MODES, variant.mode())).conflictWithReplicas();
    Choice<Integer> count = numReplicas != null ? numReplicas : fixedReplicas();
    return with(variant
            .select(settings)
            .with(MODES, variant.mode())
            .with(COMPARES, false)
            .with(
                LAYOUT,
                conflict != null
                    ? ReplicaRequest.ruledOutBy(conflict)
                    : new ReplicaRequest(count, null))
            .with(SEEDS, 1)
            .without(BUDGET))
        .withCosts(null);
  }

  /** Returns the same experiment on a fixed number of workers; fixed replicas change too. */
  public Experiment withWorkers(int workers) {
    Settings fixed = settings.replacing(Keys.WORKERS, workers).with(FOLLOWS_SLOTS, false);
    Choice<Integer> count = fixedReplicas();
    return with(
        count == null
            ? fixed
            : fixed.with(
                LAYOUT,
                new ReplicaRequest(
                    new Choice<>(workers, count.reason()), settings.get(LAYOUT).saved())));
  }

  /** Returns the same experiment with only these stragglers, and no runs without them. */
  public Experiment withOnlyStragglers(Map<Integer, Double> factors) {
    return with(
        settings
            .with(STRAGGLERS, stragglers().withSlowWorkers(factors))
            .with(NO_CONTROL, true)
            .with(NO_WHOLE_FITS, true));
  }

  /**
   * Returns one of several comparisons that share the budget. It times only the modes' own plans,
   * and saves no models.
   */
  public Experiment ofSweep(int count) {
    Duration budget = budget();
    return with(ofOwnPlans().with(BUDGET, budget == null ? null : budget.dividedBy(count)));
  }

  /** Returns real, undelayed runs of a simulation's plans on a few workers. */
  public Experiment real(int workers, Duration limit) {
    Map<String, String> options = new LinkedHashMap<>(arguments.options());
    RatingsProblemLoader.keepSingleRatings(this, options);
    Settings real =
        ofOwnPlans()
            .with(STRAGGLERS, Stragglers.none())
            .with(SEEDS, isRace() ? null : (Integer) 1)
            .with(BUDGET, limit)
            // The default graph exists for any number of nodes.
            .without(Keys.TOPOLOGY, Keys.MIXING, Keys.ALLOW_DISCONNECTED);
    Arguments given = new Arguments(arguments.command(), options);
    return new Experiment(real, problem, null, given, estimator).withWorkers(workers);
  }

  private Settings ofOwnPlans() {
    return settings
        .with(NO_CONTROL, true)
        .with(BEST_EFFORT_ONLY, true)
        .with(NO_WHOLE_FITS, true)
        .with(SAVES_MODELS, false);
  }

  /**
   * Returns one untimed training of each variant, which is neither saved in checkpoints nor
   * resumed.
   */
  public Experiment ofSavedModels() {
    return with(settings.withoutCheckpoints().with(COMPARES, false).with(SEEDS, 1).without(BUDGET));
  }

  /** Returns the same simulation on another network. */
  public Experiment withNetwork(UnaryOperator<Costs.Network> change) {
    Costs costs = Objects.requireNonNull(simulated, "not a simulation");
    return withCosts(costs.with(change.apply(costs.network())));
  }

  /** Returns a copy that is simulated with these costs, or is real if they are null. */
  public Experiment withCosts(@Nullable Costs costs) {
    return new Experiment(settings, problem, costs, arguments, estimator);
  }

  public Experiment with(Settings other) {
    return new Experiment(other, problem, simulated, arguments, estimator);
  }
}
