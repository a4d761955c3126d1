package dev.triptych.ml.stored;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.OptionName;
import dev.triptych.core.Setting;
import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.RatingPenalty;
import dev.triptych.core.family.ratings.SavedRatings;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.Planner;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Safeguards;
import dev.triptych.core.plan.ValidationRequest;
import dev.triptych.core.plan.ValidationRequest.Rules;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.MergeRule;
import dev.triptych.ml.stored.LegacyCheckpoints.Match;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.files.HadoopConf;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.commons.lang3.math.NumberUtils;
import org.apache.hadoop.conf.Configuration;
import org.jspecify.annotations.Nullable;

/**
 * The plan in a checkpoint's manifest, as typed values. A resumed run takes its layout, transform
 * and steps from here, so that it does not depend on what the planner would choose today.
 * Immutable.
 */
public final class SavedPlan {
  /** The plan of a run that starts anew. */
  public static final SavedPlan NONE = of(Map.of());

  /** The epochs that a run had done before its trainer began. */
  private static final String EARLIER_EPOCHS = "plan-earlier-epochs";

  private static final String WEIGHT_DECAY = "weight-decay";
  private static final String RECIPE = "plan-transform";
  private static final String RESCALES = "plan-rescales-weights";

  private static final String ROBUST = "plan-robust";
  private static final String SPLIT = "plan-split";
  private static final String UNIT = "plan-unit";

  private final Map<String, String> manifest;
  private final boolean isRefinement;
  private final double @Nullable [] start;

  private SavedPlan(Map<String, String> manifest, boolean isRefinement, double @Nullable [] start) {
    this.manifest = manifest;
    this.isRefinement = isRefinement;
    this.start = start;
  }

  /** Takes the lines of one manifest. */
  public static SavedPlan of(Map<String, String> manifest) {
    return new SavedPlan(manifest, false, null);
  }

  /** Reads the newest manifest in a trainer's folder, which may have none. */
  public static SavedPlan read(String folder, Configuration conf) {
    return of(CheckpointDirectory.newestFingerprint(folder, conf));
  }

  /** Returns the plan of this main run, given that of its refinement. */
  public SavedPlan followedBy(SavedPlan refinement) {
    return new SavedPlan(exists() ? manifest : refinement.manifest, refinement.exists(), null);
  }

  public boolean exists() {
    return !manifest.isEmpty();
  }

  /** Returns true if the run had finished its main phase. */
  public boolean isRefinement() {
    return isRefinement;
  }

  /**
   * Returns null if the trainer resumes; else the weights with which it begins the remaining
   * epochs.
   */
  public double @Nullable [] start() {
    return start;
  }

  private <T> @Nullable T find(String key, Function<String, T> parser) {
    return manifest.containsKey(key) ? parser.apply(manifest.get(key)) : null;
  }

  /** Returns the workers or replicas of the run, or null if it has not recorded them. */
  public @Nullable Integer numTrainers() {
    return find(
        manifest.containsKey("workers") ? "workers" : Checkpoints.WORKERS, Integer::valueOf);
  }

  /** Returns null unless the state needs its number of workers, as that of mini-batches does. */
  public @Nullable Choice<Integer> workers() {
    return isOfReplicas()
        ? null
        : find("workers", count -> new Choice<>(Integer.valueOf(count), Planner.RESUMED));
  }

  public boolean isOfReplicas() {
    return manifest.containsKey(LocalSteps.CORES);
  }

  /**
   * Returns the replicas that a run asks for, or null if a checkpoint of workers rules them out.
   *
   * @param count null unless it is given
   */
  public @Nullable ReplicaRequest replicas(@Nullable Integer count) {
    Choice<Integer> asked = count == null ? null : new Choice<>(count, Choice.SET);
    if (!isOfReplicas()) {
      return exists() ? null : new ReplicaRequest(asked, null);
    }
    return new ReplicaRequest(
        asked != null
            ? asked
            : new Choice<>(Integer.valueOf(manifest.get(Checkpoints.WORKERS)), Planner.RESUMED),
        new ReplicaRequest.Saved(
            Integer.parseInt(manifest.get(LocalSteps.CORES)),
            Integer.parseInt(manifest.get(LocalSteps.COUNT)),
            Double.parseDouble(manifest.get(LocalSteps.GAIN)),
            MergeRule.of(manifest)));
  }

  /** Returns the name of the gossip graph, or an empty string. */
  public String topology() {
    return manifest.getOrDefault("topology", "");
  }

  /** Returns the L2 penalty, or 0. */
  public double lambda() {
    return NumberUtils.toDouble(manifest.get("lambda"));
  }

  /** Returns true if the checkpoint has as many weights as a model. */
  public boolean hasWeightsOf(Model model) {
    return String.valueOf(model.numParameters()).equals(manifest.get("parameters"));
  }

  /** Returns the version of a command's fitted defaults, or null if its defaults were fixed. */
  public @Nullable String fittedDefaults() {
    return manifest.get(Checkpoints.FITTED_DEFAULTS);
  }

  /** Returns what a matrix factorization keeps, or null without a checkpoint. */
  public @Nullable SavedRatings ratings() {
    return !exists()
        ? null
        : new SavedRatings(
            ItemFactors.NAME.equals(manifest.get("model")),
            find("parameters", Long::valueOf),
            manifest.getOrDefault("rating-loss", ""),
            find("validated", Boolean::valueOf),
            find(UNIT, Double::valueOf),
            find(RatingPenalty.KEY, RatingPenalty::parse));
  }

  /**
   * Returns this, unless no plan can continue the trainer's state: then only the weights and the
   * epochs remain. The last arguments are those of {@link LegacyCheckpoints}.
   */
  public SavedPlan continuable(
      @Nullable String folder,
      ValidationRequest asked,
      Objective objective,
      TrainingData rows,
      double @Nullable [] factors,
      int @Nullable [] features) {
    if (isRefinement || !LegacyCheckpoints.isSuperseded(manifest, asked)) {
      return this;
    }
    LegacyCheckpoints.Start found =
        new LegacyCheckpoints(manifest, objective, rows, factors, features)
            .start(Objects.requireNonNull(folder), HadoopConf.of(rows.blocks().context()));
    // Sums with a binary fraction are exact, so a later resume finds the same remainder.
    double earlier = Math.rint(found.epochs() * 1024) / 1024;
    Map<String, String> kept = new HashMap<>(inherited());
    kept.put(EARLIER_EPOCHS, String.valueOf(earlier));
    if (found.hasWeightDecay()) {
      kept.put(WEIGHT_DECAY, "");
    }
    Double epochs = epochs();
    if (epochs != null) {
      kept.put("epochs", String.valueOf(epochs - earlier));
    }
    return new SavedPlan(kept, false, found.weights());
  }

  /** Returns the lines that the checkpoints of the resumed run must repeat. */
  public Map<String, String> inherited() {
    Map<String, String> lines = new HashMap<>(manifest);
    lines.keySet().retainAll(Set.of(EARLIER_EPOCHS, UNIT));
    if (isRobust()) {
      lines.put(ROBUST, "true");
    }
    return lines;
  }

  /** Returns the same lines for alternating least squares, whose ratings have this unit. */
  public Map<String, String> inherited(double unit) {
    Map<String, String> lines = inherited();
    lines.put(UNIT, String.valueOf(unit));
    return lines;
  }

  /** Returns the epochs that precede those of the trainer. */
  public double earlierEpochs() {
    return NumberUtils.toDouble(manifest.get(EARLIER_EPOCHS));
  }

  /**
   * Returns the request under the checkpoint's rules. Later epochs keep the objective of the
   * earlier ones, whose rows cannot validate them.
   *
   * @param numWeights without hidden ones
   */
  public Request restrict(Request given, long numExamples, long numWeights) {
    // A plan that is not robust has safeguards only at these sizes.
    boolean hadSafeguards = numExamples >= 1000 || (numExamples >= 100 && numWeights > numExamples);
    ValidationRequest asked =
        isRobust()
            ? given.validationRequest()
            : given
                .validationRequest()
                .with(hadSafeguards ? Rules.STORED : Rules.STORED_WITHOUT_SAFEGUARDS);
    return given.with(
        given.method(),
        manifest.containsKey(EARLIER_EPOCHS)
            ? asked.fixed(manifest.containsKey(WEIGHT_DECAY))
            : asked);
  }

  /** Returns the safeguards with as many rows as the checkpoint held out by default. */
  public Safeguards restrict(Safeguards planned) {
    long count =
        NumberUtils.toLong(manifest.get(Checkpoints.VALIDATION), planned.heldOut().value());
    return count == planned.heldOut().value() || planned.heldOut().reason().equals(Choice.SET)
        ? planned
        : planned.with(new Choice<>(count, Planner.RESUMED), planned.split());
  }

  /** Gives the reason for a {@linkplain #restrict restriction}, which the user has not set. */
  public Decision explain(Decision line) {
    return manifest.containsKey(EARLIER_EPOCHS)
            && line.equals(new Decision("Validation", "none", Choice.SET))
        ? new Decision(line.topic(), line.value(), "the earlier epochs trained on all rows")
        : line;
  }

  /** A resumed run holds out the rows that its checkpoint held out. */
  public boolean mayStratify() {
    return !resumesTrainer() || manifest.containsKey(SPLIT);
  }

  /** Returns true if copies of a row stay together; asks the data unless a checkpoint says. */
  public boolean groupsRows(BooleanSupplier hasCopies) {
    return resumesTrainer()
        ? word(Safeguards.Split.GROUPED).equals(manifest.get(SPLIT))
        : hasCopies.getAsBoolean();
  }

  /**
   * Returns true if the plan may limit outliers, validate small or unbalanced tables, and end with
   * a linear model. A checkpoint from before those rules resumes without them.
   */
  public boolean isRobust() {
    return !exists() || manifest.containsKey(ROBUST);
  }

  private boolean resumesTrainer() {
    return start == null && !manifest.isEmpty();
  }

  /** Returns the variables of the trainer's state, or null if the planner may choose them. */
  public @Nullable Match variables(
      Objective objective, TrainingData rows, double @Nullable [] factors) {
    FeatureTransform.Recipe recipe = recipe();
    if (recipe == null) {
      return resumesTrainer()
          ? new LegacyCheckpoints(manifest, objective, rows, factors, null).match()
          : null;
    }
    FeatureTransform transform =
        FeatureTransform.of(
            recipe, objective, factors, Objects.requireNonNull(rows.summary().profile()));
    check(transform);
    return new Match(rows, transform);
  }

  /** Returns the keys and values that a plan adds to a manifest. The trainers add the steps. */
  public static Map<String, String> words(Plan plan, TrainingData data) {
    Map<String, String> words =
        new LinkedHashMap<>(
            Checkpoints.origin(data.blocks().context().applicationId(), plan.numTrainers()));
    words.putAll(plan.trainerSteps().local().inWords());
    if (plan.validation() != null || plan.safeguards().considersValidation()) {
      words.put(Checkpoints.VALIDATION, String.valueOf(plan.safeguards().heldOut().value()));
    }
    words.put(RESCALES, String.valueOf(plan.transform().rescalesWeights()));
    FeatureTransform.Recipe recipe = plan.transform().recipe();
    if (recipe != null) {
      words.put(RECIPE, word(recipe));
    }
    if (plan.safeguards().split() != Safeguards.Split.RANDOM) {
      words.put(SPLIT, word(plan.safeguards().split()));
    }
    return words;
  }

  private static String word(Safeguards.Split split) {
    return split == Safeguards.Split.GROUPED ? "grouped" : "stratified";
  }

  private static String word(FeatureTransform.Recipe recipe) {
    return "scales-values=%s standardizes=%s splits-rows=%s"
            .formatted(recipe.scalesValues(), recipe.standardizes(), recipe.splitsRows())
        + (recipe.checksRareColumns() ? " checks-rare-columns=true" : "");
  }

  /** Returns null if the checkpoint has no plan. */
  private FeatureTransform.@Nullable Recipe recipe() {
    String word = manifest.get(RECIPE);
    return word == null
        ? null
        : new FeatureTransform.Recipe(
            word.contains("scales-values=true"),
            word.contains("standardizes=true"),
            word.contains("splits-rows=true"),
            word.contains("checks-rare-columns=true"));
  }

  /** Returns null without a checkpoint of the main run. */
  public @Nullable Double epochs() {
    return isRefinement || !manifest.containsKey("epochs")
        ? null
        : (Double) (Double.parseDouble(manifest.get("epochs")) + earlierEpochs());
  }

  /** Returns null unless the checkpoint is one of parameter servers. */
  public @Nullable Integer numShards() {
    return find("shards", Integer::valueOf);
  }

  /** Replicas and workers cannot continue each other's state. */
  public void checkReplicas(Layout layout) {

    require(
        manifest.isEmpty() || isRefinement || isOfReplicas() == (layout.replicas() != null),
        "%s: the checkpoint is from a fit with replicas; resume it without setting the workers or the algorithm",
        Setting.RESUME);
  }

  /** Rejects another penalty scale, which the checksum of the data does not show. */
  private void check(FeatureTransform transform) {
    boolean rescaled = Boolean.parseBoolean(manifest.get(RESCALES));
    require(
        rescaled == transform.rescalesWeights() && Objects.equals(recipe(), transform.recipe()),
        "%s: the checkpoint is from a run with the features scaled differently, this one has them %s; use the same data and standardization",
        Setting.RESUME,
        transform.describe());
  }

  /** Leaves out what it cannot read; the trainer then names the setting that differs. */
  public Request.StepSettings steps() {
    try {
      return !manifest.containsKey("step-size")
          ? Request.StepSettings.NONE
          : new Request.StepSettings(
              optimizer(manifest.getOrDefault("optimizer", "")),
              Double.valueOf(manifest.get("step-size")),
              OptionName.parse(StepSize.Schedule.class, manifest.getOrDefault("schedule", "")),
              find("batch", Integer::valueOf));
    } catch (IllegalArgumentException e) {
      return Request.StepSettings.NONE;
    }
  }

  /** Reads the optimizers that the planner chooses; others must be requested again. */
  private static @Nullable Optimizer optimizer(String text) {
    try {
      Optimizer optimizer = Optimizers.parse(text);
      return optimizer.averages() || optimizer instanceof AdaGrad ? optimizer : null;
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
