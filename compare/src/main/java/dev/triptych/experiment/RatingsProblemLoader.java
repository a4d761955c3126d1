package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.ratings.FeedbackPlan;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.family.ratings.RatingsPlan;
import dev.triptych.core.family.ratings.RatingsPlan.Solver;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.ValidationRequest;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.ml.recommendation.RatingProblem;
import dev.triptych.ml.settings.Key;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.training.TrainingProblem;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.data.TrainingData;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Loads {@code --problem mf} for the solver that the planner chooses. */
record RatingsProblemLoader(ProblemLoader load, LoadedRatings ratings, Choice<Solver> solver) {
  private static final double HELD_OUT = 0.2;

  /** Options that only the solver that steps on single ratings implements. */
  private static final List<String> OF_SINGLE_RATINGS =
      List.of(
          "--elastic-net",
          "--init-scale",
          "--partition",
          "--sync-algorithm",
          "--parallelism",
          "--backup-workers");

  /**
   * The settings of L-BFGS and of gradient steps, which alternating least squares has no use for.
   */
  private static final List<Key<?>> OF_GRADIENTS =
      List.of(
          Keys.TOLERANCE,
          Keys.AGGREGATION,
          Keys.LOCAL_PASSES,
          Keys.BATCH,
          Keys.STEP_SIZE,
          Keys.SCHEDULE);

  static LoadedProblem problem(ProblemLoader load) {
    Experiment experiment = load.experiment();
    ProblemOptions spec = experiment.problem();
    LoadedRatings ratings =
        LoadedRatings.read(
            load.loader(),
            load.named().openRatings(load.loader(), spec.test, spec.isImplicit()),
            spec.isGenerated() ? 0 : Objects.requireNonNullElse(spec.table.holdoutShare, HELD_OUT),
            spec.isImplicit());
    try {
      Choice<Solver> solver = solver(load, ratings);
      RatingsProblemLoader all = new RatingsProblemLoader(load, ratings, solver);
      LoadedProblem loaded = all.owning(null);
      if (solver.value() != Solver.BY_RATING) {
        warnOfUnusedOptions(load);
      }
      if (ratings.holdsOutPairs()) {
        RatingProblem tested = loaded.grouped();
        loaded =
            load.refitting(
                loaded,
                "pairs",
                whole ->
                    new RatingsProblemLoader(whole, ratings.withHeldOutPairs(), solver)
                        .owning(tested));
      }
      return load.withFitter(loaded, each -> new RatingsFitter(all, each));
    } catch (InvalidInputException e) {
      ratings.close();
      throw e;
    }
  }

  private static void warnOfUnusedOptions(ProblemLoader load) {
    Experiment experiment = load.experiment();
    for (Key<?> key : OF_GRADIENTS) {
      boolean isUsed =
          experiment.modes().stream()
              .anyMatch(mode -> mode != Mode.SYNC && key.appliesTo(mode.architecture()));
      if (experiment.settings().isSet(key) && !isUsed) {
        load.loader()
            .notes()
            .warn(
                key
                    + ": no effect on alternating least squares; --sync-algorithm selects a gradient method");
      }
    }
  }

  /** Like {@link #layOut}, for a problem that also closes the ratings. */
  private LoadedProblem owning(@Nullable RatingProblem tested) {
    return layOut(tested).alsoReleasing(ratings::close);
  }

  /** Lays out the ratings for their solver. A problem that was tested passes on its penalty. */
  LoadedProblem layOut(@Nullable RatingProblem tested) {
    return solver.value() == Solver.BY_RATING ? byRating() : grouped(tested);
  }

  /** MLlib's solver is no mode of a command, so single ratings replace it. */
  private static Choice<Solver> solver(ProblemLoader load, LoadedRatings ratings) {
    Experiment experiment = load.experiment();
    if (ratings.isImplicit()) {
      refuseSingleRatings(experiment);
    }
    if (experiment.simulated() != null) {
      return new Choice<>(Solver.BY_RATING, "the simulator has no other");
    }
    Choice<Solver> solver =
        RatingsPlan.ofGradients(
            Variant.all(experiment).stream().map(experiment::request).toList(),
            RatingLoss.ofMllib(ratings.isImplicit(), FeedbackPlan.ALPHA, 0),
            settingOfSingleRatings(experiment),
            load.saved().ratings());
    Choice<Solver> sync =
        RatingProblem.syncSolver(ratings.training(), experiment.problem().model.factors, false);
    if (solver.value() == Solver.BY_RATING
        || sync.value() == Solver.ALTERNATING
        || !experiment.modes().contains(Mode.SYNC)) {
      return solver;
    }
    require(
        !ratings.isImplicit(),
        "--problem mf: %s in sync mode; add memory, or lower --factors",
        sync.reason());
    return new Choice<>(Solver.BY_RATING, sync.reason());
  }

  /** Refuses what needs single ratings, or an error on them. */
  private static void refuseSingleRatings(Experiment experiment) {
    require(
        experiment.simulated() == null,
        "--problem mf: implicit feedback cannot be simulated; use compare, or fit ratings with --feedback explicit");
    String setting =
        experiment.target().quality() != null
            ? "--target " + experiment.target().quality()
            : !experiment.compares() && experiment.problem().hasValidation()
                ? "--validation"
                : settingOfSingleRatings(experiment);
    require(
        setting == null,
        "%s: not supported with implicit feedback; omit it, or fit ratings with --feedback explicit",
        setting);
  }

  private static @Nullable String settingOfSingleRatings(Experiment experiment) {
    return experiment.modes().contains(Mode.MLLIB)
        ? "mode mllib"
        : OF_SINGLE_RATINGS.stream()
            .filter(experiment.arguments().options()::containsKey)
            .findFirst()
            .orElse(null);
  }

  private LoadedProblem grouped(@Nullable RatingProblem tested) {
    Experiment experiment = load.experiment();
    ModelOptions model = experiment.problem().model;
    RatingTable table = ratings.training();
    ALS als = new ALS().setRank(model.factors).setSeed(experiment.seed());
    if (ratings.isImplicit()) {
      als.setImplicitPrefs(true).setAlpha(FeedbackPlan.ALPHA);
    }
    if (experiment.arguments().has("--lambda")) {
      als.setRegParam(model.lambda);
    } else if (ratings.isImplicit() && tested != null) {
      als.setRegParam(tested.regParam());
    }
    if (experiment.epochs() != null) {
      als.setMaxIter((int) Math.ceil(experiment.epochs()));
    }
    Choice<Integer> workers =
        ProblemLoader.workers(experiment, load.request().workers(), load.numSlots());
    RatingProblem grouped = new RatingProblem(als, table, workers, load.request(), load.saved());
    ValidationRequest validationRequest = experiment.validationRequest();
    Map<String, String> facts = sizes(table.numUsers(), table.numItems());
    if (ratings.isImplicit()) {
      Double share =
          experiment.mayValidate() ? experiment.problem().validationShare() : (Double) 0.0;
      validationRequest = new ValidationRequest(false, false, share, null, true, true, null, null);
      facts.put("feedback", "implicit");
      String kind = ratings.feedback.hasValues() ? "counts" : "events";
      load.loader().notes().add("Feedback", "implicit, from " + kind);
      grouped.planFeedback(ratings.feedback);
    }
    TrainingProblem training = grouped.problem(validationRequest);
    LoadedProblem.Input input =
        new LoadedProblem.Input(
            training.rows().apply(load.request()), ratings.source.schema(), null, null, null);
    return load.problem(training, input, null, facts, ratings, grouped::close);
  }

  private LoadedProblem byRating() {
    ModelOptions spec = load.experiment().problem().model;
    Ratings rows = ratings.asRows(load.loader().options());
    Model model = rows.model(spec.factors, true, initialScale(load.experiment()));
    Objective objective =
        new Objective(model, Regularizer.elasticNet(spec.lambda, spec.elasticNet));
    TrainingData data = rows.data().asGiven("ratings");
    return load.problem(
        load.training(objective, data, null, List.of(RatingsPlan.line(solver))),
        new LoadedProblem.Input(data, ratings.source.schema(), null, rows, null),
        null,
        sizes(rows.users().length, rows.items().length),
        ratings,
        data::unpersist);
  }

  /** Adds an option with which another command of {@code mf} also steps on single ratings. */
  static void keepSingleRatings(Experiment experiment, Map<String, String> options) {
    if (experiment.problem().model.isRatings()
        && OF_SINGLE_RATINGS.stream().noneMatch(options::containsKey)) {
      options.put("--init-scale", "--init-scale " + Recipes.plain(initialScale(experiment)));
    }
  }

  private static double initialScale(Experiment experiment) {
    return (experiment.compares() && !experiment.mayValidate())
            || experiment.arguments().has("--init-scale")
        ? experiment.problem().model.initScale
        : FactorizationMachine.INITIAL_SCALE_FOR_RATINGS;
  }

  private static Map<String, String> sizes(int numUsers, int numItems) {
    Map<String, String> sizes = new LinkedHashMap<>();
    sizes.put("users", String.valueOf(numUsers));
    sizes.put("items", String.valueOf(numItems));
    return sizes;
  }
}
