package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.ratings.FeedbackPlan;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.family.ratings.RatingsPlan;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Generalization;
import dev.triptych.ml.TrainingProblem;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.ml.recommendation.RatingProblem;
import dev.triptych.spark.data.RatingSource;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.data.Ratings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Loads {@code --problem mf} for the solver that the planner chooses. */
record RatingsProblemLoader(ProblemLoader load) {
  private static final double HELD_OUT = 0.2;

  /** Options that mean something only to the solver that steps on single ratings. */
  private static final List<String> OF_SINGLE_RATINGS =
      List.of(
          "--elastic-net",
          "--init-scale",
          "--partition",
          "--sync-algorithm",
          "--parallelism",
          "--aggregation",
          "--backup-workers",
          "--tolerance",
          "--local-passes");

  LoadedProblem problem() {
    Experiment experiment = load.experiment();
    ProblemSpec problem = experiment.problem();
    RatingSource source =
        load.named().openRatings(load.loader(), problem.test(), problem.isImplicit());
    double share =
        problem.isGenerated() ? 0 : Objects.requireNonNullElse(problem.holdoutShare(), HELD_OUT);
    RatingSource.Tables tables = source.asTables(experiment.seed(), share);
    RatingTable read = tables.training();
    FeedbackPlan feedback;
    try {
      feedback =
          FeedbackPlan.of(
              problem.isImplicit(), source.schema().label(), read.min(), read.mean(), read.max());
    } catch (InvalidInputException e) {
      tables.close();
      throw e;
    }
    LoadedRatings ratings =
        LoadedRatings.of(load.loader().spark(), source, tables, feedback, load.loader().notes());
    try {
      Choice<RatingsPlan.Solver> solver = solver(ratings);
      LoadedProblem loaded = layOut(source, ratings, share, solver, feedback, null);
      if (!experiment.compares() && experiment.savesModels() && ratings.holdsOutPairs()) {
        RatingProblem tested = loaded.grouped();
        ratings.refitWith(
            () -> {
              LoadedRatings all = ratings.withHeldOutPairs();
              LoadedProblem whole =
                  new RatingsProblemLoader(load.of(experiment.withoutCheckpoints()))
                      .layOut(source, all, 0, solver, feedback, tested);
              return closing(whole, all);
            });
        load.loader().notes().add("Saved model", "fitted again on all pairs after the test");
      }
      return load.withFitter(
          closing(loaded, ratings),
          null,
          (training, unused) ->
              new RatingsProblemLoader(training)
                  .layOut(source, ratings, share, solver, feedback, null));
    } catch (InvalidInputException e) {
      ratings.close();
      throw e;
    }
  }

  private static LoadedProblem closing(LoadedProblem problem, LoadedRatings ratings) {
    return problem.with(
        () -> {
          problem.close();
          ratings.close();
        },
        null);
  }

  /** Lays out the ratings for their solver. A problem that was tested passes on its penalty. */
  private LoadedProblem layOut(
      RatingSource source,
      LoadedRatings ratings,
      double share,
      Choice<RatingsPlan.Solver> solver,
      FeedbackPlan feedback,
      @Nullable RatingProblem tested) {
    return solver.value() == RatingsPlan.Solver.BY_RATING
        ? byRating(source, ratings, share, solver)
        : grouped(source, ratings, feedback, tested);
  }

  /** MLlib's solver is no mode of a command, so single ratings replace it. */
  private Choice<RatingsPlan.Solver> solver(LoadedRatings ratings) {
    Experiment experiment = load.experiment();
    if (ratings.isImplicit()) {
      refuseSingleRatings(experiment);
    }
    Requests requests = new Requests(experiment);
    Choice<RatingsPlan.Solver> solver =
        RatingsPlan.ofGradients(
            Variant.all(experiment).stream()
                .map(each -> requests.of(each, experiment.run().budget(), null))
                .toList(),
            RatingLoss.ofMllib(ratings.isImplicit(), FeedbackPlan.ALPHA, 0),
            settingOfSingleRatings(),
            load.resumedManifest());
    Choice<RatingsPlan.Solver> sync =
        RatingProblem.syncSolver(ratings.training(), experiment.problem().model().factors(), false);
    if (solver.value() == RatingsPlan.Solver.BY_RATING
        || sync.value() == RatingsPlan.Solver.ALTERNATING
        || !experiment.modes().contains(Mode.SYNC)) {
      return solver;
    }
    require(
        !ratings.isImplicit(),
        "--problem mf: %s in sync mode; add memory, or lower --factors",
        sync.reason());
    return new Choice<>(RatingsPlan.Solver.BY_RATING, sync.reason());
  }

  /** Refuses what needs single ratings, or an error on them. */
  private void refuseSingleRatings(Experiment experiment) {
    require(
        experiment.simulated() == null,
        "--problem mf: implicit feedback cannot be simulated; use compare, or fit ratings with --feedback explicit");
    String setting =
        experiment.target().quality() != null
            ? "--target " + experiment.target().quality()
            : !experiment.compares() && experiment.problem().hasValidation()
                ? "--validation"
                : settingOfSingleRatings();
    require(
        setting == null,
        "%s: not supported with implicit feedback; omit it, or fit ratings with --feedback explicit",
        setting);
  }

  private LoadedProblem grouped(
      RatingSource source,
      LoadedRatings loaded,
      FeedbackPlan feedback,
      @Nullable RatingProblem tested) {
    Experiment experiment = load.experiment();
    ModelSpec model = experiment.problem().model();
    RatingTable table = loaded.training();
    ALS als = new ALS().setRank(model.factors()).setSeed(experiment.seed());
    if (experiment.arguments().has("--lambda")) {
      als.setRegParam(model.lambda());
    } else if (loaded.isImplicit() && tested != null) {
      als.setRegParam(tested.regParam());
    }
    Generalization generalization = Requests.generalization(experiment);
    Map<String, String> facts = new LinkedHashMap<>(sizes(table.numUsers(), table.numItems()));
    if (loaded.isImplicit()) {
      als.setImplicitPrefs(true).setAlpha(FeedbackPlan.ALPHA);
      generalization =
          new Generalization(
              false,
              false,
              experiment.mayValidate() ? experiment.problem().validationShare() : (Double) 0.0,
              null,
              true,
              true,
              null,
              null);
      facts.put("feedback", "implicit");
      load.loader()
          .notes()
          .add(
              "Feedback", feedback.hasValues() ? "implicit, from counts" : "implicit, from events");
    }
    if (experiment.epochs() != null) {
      als.setMaxIter((int) Math.ceil(experiment.epochs()));
    }
    Choice<Integer> workers =
        ProblemLoader.workers(experiment, load.request().workers(), load.numSlots());
    RatingProblem ratings =
        new RatingProblem(als, table, workers, load.request(), load.resumedManifest());
    if (loaded.isImplicit()) {
      ratings.planFeedback(feedback);
    }
    TrainingProblem training = ratings.problem(generalization);
    return load.problem(
        training,
        new LoadedProblem.Input(training.rows().apply(load.request()), source.schema(), null, null),
        null,
        facts,
        loaded,
        ratings::close);
  }

  private @Nullable String settingOfSingleRatings() {
    Experiment experiment = load.experiment();
    return experiment.modes().contains(Mode.MLLIB)
        ? "mode mllib"
        : OF_SINGLE_RATINGS.stream()
            .filter(experiment.arguments().options()::containsKey)
            .findFirst()
            .orElse(null);
  }

  private LoadedProblem byRating(
      RatingSource source, LoadedRatings loaded, double share, Choice<RatingsPlan.Solver> solver) {
    Experiment experiment = load.experiment();
    ModelSpec spec = experiment.problem().model();
    Ratings ratings = source.asRows(load.loader().options(), share);
    LoadedProblem.Input input =
        new LoadedProblem.Input(ratings.data().asGiven("ratings"), source.schema(), null, ratings);
    Model model = ratings.model(spec.factors(), true, initialScale(experiment));
    return load.problem(
        new Objective(model, Regularizer.elasticNet(spec.lambda(), spec.elasticNet())),
        input,
        null,
        List.of(RatingsPlan.line(solver)),
        null,
        sizes(ratings.users().length, ratings.items().length),
        loaded);
  }

  /** Adds an option with which another command of {@code mf} also steps on single ratings. */
  static void keepSingleRatings(Experiment experiment, Map<String, String> options) {
    if (experiment.problem().model().isRatings()
        && OF_SINGLE_RATINGS.stream().noneMatch(options::containsKey)) {
      options.put("--init-scale", "--init-scale " + Recipes.plain(initialScale(experiment)));
    }
  }

  private static double initialScale(Experiment experiment) {
    return (experiment.compares() && !experiment.mayValidate())
            || experiment.arguments().has("--init-scale")
        ? experiment.problem().model().initScale()
        : FactorizationMachine.INITIAL_SCALE_FOR_RATINGS;
  }

  private static Map<String, String> sizes(int numUsers, int numItems) {
    return new TreeMap<>(
            Map.of("users", String.valueOf(numUsers), "items", String.valueOf(numItems)))
        .descendingMap();
  }
}
