package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.model.FactorizationMachine;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.RatingsPlan;
import dev.triptych.ml.EarlierCheckpoints;
import dev.triptych.ml.RatingProblem;
import dev.triptych.ml.TrainingProblem;
import dev.triptych.spark.data.LoadedInput;
import dev.triptych.spark.data.RatingSource;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.data.SummarizedData;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.spark.SparkContext;
import org.apache.spark.ml.recommendation.ALS;

/** Loads {@code --problem mf} for the solver that the planner chooses. */
record RatingsProblemLoader(ProblemLoader load, Choice<Integer> workers) {
  private static final double HELD_OUT = 0.2;

  /** Options that mean something only to the solver that steps on single ratings. */
  private static final List<String> OF_SINGLE_RATINGS =
      List.of(
          "--lambda",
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
    require(
        problem.test() == null,
        "--test: not supported by mf, which holds out a fifth of the ratings (sampled with --seed) or generates test=ROWS");
    RatingSource source = load.named().openRatings(load.loader());
    double share =
        problem.isGenerated() ? 0 : Objects.requireNonNullElse(problem.holdoutShare(), HELD_OUT);
    Choice<RatingsPlan.Solver> solver = solver();
    if (solver.value() == RatingsPlan.Solver.BY_RATING) {
      return byRating(source, share, solver);
    }
    RatingSource.Tables tables = source.asTables(experiment.run().seed(), share);
    RatingTable table = tables.training();
    Choice<RatingsPlan.Solver> sync =
        RatingProblem.syncSolver(table, problem.model().factors(), false, spark());
    if (sync.value() != RatingsPlan.Solver.ALTERNATING && experiment.modes().contains(Mode.SYNC)) {
      tables.close();
      return byRating(source, share, new Choice<>(RatingsPlan.Solver.BY_RATING, sync.reason()));
    }
    ALS als = new ALS().setRank(problem.model().factors()).setSeed(experiment.run().seed());
    if (experiment.run().epochs() != null) {
      als.setMaxIter((int) Math.ceil(experiment.run().epochs()));
    }
    RatingProblem ratings =
        new RatingProblem(
            als, table, RatingsPlan.workers(workers, 0, table.numUsers()), load.request());
    TrainingProblem training = ratings.problem(Requests.generalization(experiment));
    SummarizedData rows = training.rows().apply(load.request());
    return load.problem(
        training,
        new LoadedInput(rows, source.schema(), null, null),
        null,
        sizes(table.numUsers(), table.numItems()),
        tables.test(),
        () -> {
          ratings.close();
          tables.close();
        });
  }

  private SparkContext spark() {
    return load.loader().spark().sparkContext();
  }

  private Choice<RatingsPlan.Solver> solver() {
    Experiment experiment = load.experiment();
    String setting =
        experiment.modes().contains(Mode.MLLIB)
            ? "mode mllib"
            : OF_SINGLE_RATINGS.stream()
                .filter(experiment.arguments().options()::containsKey)
                .findFirst()
                .orElse(null);
    String resumed = experiment.async().durability().resumeFrom();
    Requests requests = new Requests(experiment);
    List<Variant> variants = Variant.all(experiment);
    return RatingsPlan.ofCommand(
        variants.stream()
            .map(each -> requests.of(each, experiment.run().settings().budget(), null))
            .toList(),
        setting,
        resumed != null
            && variants.stream()
                .anyMatch(
                    each ->
                        EarlierCheckpoints.haveUserFactors(
                            resumed, each.mode().optionName(), each.way(), spark())));
  }

  private LoadedProblem byRating(
      RatingSource source, double share, Choice<RatingsPlan.Solver> solver) {
    Experiment experiment = load.experiment();
    ModelSpec spec = experiment.problem().model();
    LoadedInput input = source.asRows(load.loader().options(), share);
    Ratings ratings = Objects.requireNonNull(input.ratings());
    Model model =
        FactorizationMachine.ofRatings(
            ratings.users().length,
            ratings.items().length,
            spec.factors(),
            true,
            ratings.mean(),
            initialScale(experiment));
    return load.problem(
        model,
        input,
        List.of(RatingsPlan.line(solver)),
        null,
        sizes(ratings.users().length, ratings.items().length));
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
            || experiment.arguments().options().containsKey("--init-scale")
        ? experiment.problem().model().initScale()
        : FactorizationMachine.INITIAL_SCALE_FOR_RATINGS;
  }

  private static Map<String, String> sizes(int numUsers, int numItems) {
    return new TreeMap<>(
            Map.of("users", String.valueOf(numUsers), "items", String.valueOf(numItems)))
        .descendingMap();
  }
}
