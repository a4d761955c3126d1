package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.LabelRule;
import dev.triptych.core.family.linear.PenaltySearch;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.Decision;
import dev.triptych.ml.TrainingProblem;
import dev.triptych.report.RunsFile;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.data.CachedInput;
import dev.triptych.spark.data.ClassWeights;
import dev.triptych.spark.data.DataDistribution;
import dev.triptych.spark.data.InputLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.LoadPlan;
import dev.triptych.spark.data.LoadedInput;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.data.Scale;
import dev.triptych.spark.data.SummarizedData;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.spark.read.Holdout;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RowLimit;
import dev.triptych.spark.table.ClassLabels;
import dev.triptych.spark.table.InputSchema;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/** Reads, fetches or generates the data of an experiment and builds its objective. */
record ProblemLoader(
    Experiment experiment,
    InputLoader loader,
    NamedData named,
    ProblemDefaults defaults,
    Request request) {

  /** Simulated workers need no tasks; their shares are cut later. */
  private static final int TASKS_OF_SIMULATION = 4;

  /** Loads the problem for these workers, or for as many as the planner chooses. */
  static LoadedProblem load(
      SparkSession spark,
      Experiment experiment,
      @Nullable Choice<Integer> workers,
      int numSlots,
      RowLimit limit,
      Progress progress) {
    ProblemSpec problem = experiment.problem();

    NamedData named = NamedData.of(problem.data(), spark.sessionState().newHadoopConf(), progress);
    boolean isRatings = problem.model().isRatings();
    ProblemDefaults defaults = ProblemDefaults.of(experiment, named);
    boolean dependsOnLabels = problem.partition().kind() == DataDistribution.Kind.DIRICHLET;
    if (workers != null && experiment.simulated() != null && !dependsOnLabels) {
      workers = new Choice<>(Math.min(workers.value(), TASKS_OF_SIMULATION), workers.reason());
    }
    Request request = new Requests(experiment).ofLayout(workers);
    InputLoader loader =
        new InputLoader(
            spark,
            new LoadOptions(
                workers != null ? workers.value() : Math.max(experiment.workers(), numSlots),
                problem.partition(),
                experiment.seed(),
                problem.numFeatures(),
                Scale.parse(defaults.scale()),
                LabelRule.of(problem.model().labelKind()),
                problem.columns().label()),
            problem.reading(),
            problem.columns(),
            problem.holdoutShare() == null || problem.holdoutShare() == 0
                ? null
                : new Holdout(problem.holdoutShare(), experiment.seed(), problem.isHoldoutRandom()),
            new InputNotes(),
            new LoadPlan(
                request,
                problem.model().weightsPerFeature(),
                numSlots,
                !experiment.stragglers().isNone(),
                limit,
                experiment.timesWholeFits() ? new CachedInput() : null,
                defaults.searches()));
    ProblemLoader load = new ProblemLoader(experiment, loader, named, defaults, request);
    try {
      return isRatings ? new RatingsProblemLoader(load).problem() : load.examples();
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      Optional.ofNullable(loader.plan().cache()).ifPresent(CachedInput::close);
      throw e;
    }
  }

  /** Returns the loader that a training on the same input would have. */
  ProblemLoader of(Experiment training) {
    int numSlots = Math.max(1, TaskSlots.now(loader.spark().sparkContext()));
    Choice<Integer> fixed = ExperimentRunner.fixedWorkers(training, numSlots);
    Request own = new Requests(training).ofLayout(fixed);
    LoadOptions read = loader.options();
    LoadOptions options =
        new LoadOptions(
            workers(training, fixed, numSlots).value(),
            read.distribution(),
            read.seed(),
            read.numFeatures(),
            read.scale(),
            read.labels(),
            read.labelColumn());
    LoadPlan plan =
        new LoadPlan(
            own, loader.plan().weightsPerFeature(), numSlots, false, RowLimit.NONE, null, false);
    return new ProblemLoader(
        training,
        new InputLoader(
            loader.spark(),
            options,
            loader.reading(),
            loader.columns(),
            loader.holdout(),
            new InputNotes(),
            plan),
        named,
        defaults,
        own);
  }

  /** Lets a comparison time whole fits of a problem, if it does that. */
  LoadedProblem withFitter(LoadedProblem problem, CommandFitter.Reload reload) {
    CachedInput cache = loader.plan().cache();
    if (cache == null) {
      return problem;
    }
    CommandFitter fitter = new CommandFitter(this, problem, cache, reload);
    return problem.with(fitter::close, fitter);
  }

  /** Returns the workers of data that is assigned before the planner sees its size. */
  static Choice<Integer> workers(
      Experiment experiment, @Nullable Choice<Integer> fixed, int numSlots) {
    int minimum = new Requests(experiment).ofLayout(null).requiredWorkers();
    return fixed != null
        ? fixed
        : numSlots < minimum
            ? new Choice<>(minimum, "the fewest that the settings need")
            : new Choice<>(numSlots, "one per task slot");
  }

  private LoadedProblem examples() {
    ProblemSpec problem = experiment.problem();
    LoadedInput loaded = named.load(loader, problem.test(), problem.validationData());
    LoadedInput read =
        problem.numClasses() != null && problem.model().name().equals(ModelSpec.SOFTMAX)
            ? withClasses(loaded, problem.numClasses())
            : loaded;
    LoadedInput input = weighted(read);
    Model model =
        problem
            .model()
            .build(
                input.data().numFeatures(),
                input.schema().classes().size(),
                defaults.hasIntercept());
    requireKnownClasses(input, model);
    PenaltySearch.Result chosen = defaults.objective(model, input, resumedManifest());
    describe(input, chosen);
    return withFitter(
        examples(input, chosen),
        (training, rows) -> {
          SummarizedData data = rows.load(training.loader.plan(), read.data().test());
          LoadedProblem own = training.examples(training.weighted(read.with(data)), chosen);
          // The test set outlives this fit.
          return own.with(
              () -> {
                own.data().blocks().unpersist(false);
                own.data().compact().unpersist(false);
              },
              null);
        });
  }

  /** Applies {@code --class-weights}. */
  private LoadedInput weighted(LoadedInput input) {
    ProblemSpec problem = experiment.problem();
    if (problem.classWeights() == null) {
      return input;
    }
    // Catalog datasets are documented with their mapped labels.
    LoadedInput weighted =
        ClassWeights.parse(
                problem.classWeights(),
                problem.model().labelKind(),
                named.catalogued() == null ? new ClassLabels(input.schema().classes()) : null)
            .weigh(input);
    return weighted.with(
        weighted.summarized().profiled(loader.plan().statistics(input.data().numFeatures())));
  }

  private void describe(LoadedInput input, PenaltySearch.Result chosen) {
    InputNotes notes = loader.notes();
    if (input.scaling() != null && defaults.scale().equals("auto")) {
      notes.add("Scale", "numbers standardized");
    }
    chosen
        .decisions()
        .forEach(line -> notes.add(line.topic(), line.value() + " (" + line.reason() + ")"));
    if (input.scaling() != null
        && experiment.problem().model().isUserDefined()
        && !ModelFamily.of(chosen.objective().model()).has(ModelFamily.Trait.LINEAR)) {
      notes.warn(
          "--scale: the weights of a user-defined model apply to scaled features; the factors are saved in the folder scaling");
    }
  }

  private LoadedProblem examples(LoadedInput input, PenaltySearch.Result chosen) {
    ProblemSpec problem = experiment.problem();
    ModelSpec spec = problem.model();
    Objective objective = chosen.objective();
    boolean isAsPublished =
        spec.elasticNet() == 0
            && problem.classWeights() == null
            && problem.holdoutShare() == null
            && problem.validationShare() == null
            && experiment.target().quality() == null
            && loader.notes().sample() == null
            && defaults.scale().equals(named.defaultScale());
    Double optimum =
        isAsPublished
            ? named.optimum(spec.name(), objective.lambda(), defaults.hasIntercept())
            : null;
    return problem(
        objective, input, chosen.decisions(), optimum, Map.of("scale", defaults.scale()), null);
  }

  private void requireKnownClasses(LoadedInput input, Model model) {
    ModelSpec spec = experiment.problem().model();
    int numClasses = input.schema().classes().size();
    require(
        !spec.name().equals(ModelSpec.NETWORK)
            || experiment.problem().numClasses() != null
            || spec.layers().get(spec.layers().size() - 1) == numClasses,
        "--layers %s: expected %d as the last size, one for each class of the data",
        spec.sizes(),
        numClasses);
    JavaRDD<ExampleBlock> validation = input.validation();
    require(
        validation == null || LoadedProblem.hasKnownClasses(validation, input, model),
        "--validation: expected only the %d classes of the training data; remove the other rows",
        numClasses);
  }

  /** Returns the manifest of the checkpoint that the run resumes, or an empty map. */
  Map<String, String> resumedManifest() {
    return Experiment.manifest(experiment.settings(), HadoopConf.of(loader.spark().sparkContext()));
  }

  LoadedProblem problem(
      Objective objective,
      LoadedInput input,
      List<Decision> earlier,
      @Nullable Double optimum,
      Map<String, String> found,
      @Nullable LoadedRatings ratings) {
    TrainingProblem training =
        new TrainingProblem(
            objective,
            unused -> input.summarized(),
            null,
            input::validation,
            Requests.generalization(experiment),
            earlier,
            false,
            null);
    return problem(training, input, optimum, found, ratings, input.data()::unpersist);
  }

  LoadedProblem problem(
      TrainingProblem training,
      LoadedInput input,
      @Nullable Double optimum,
      Map<String, String> found,
      @Nullable LoadedRatings ratings,
      Runnable release) {
    RatingTable testRatings = ratings == null ? null : ratings.test();
    ProblemSpec problem = experiment.problem();
    ModelSpec spec = problem.model();
    JavaRDD<ExampleBlock> tests = input.data().test();
    Long numTestRows =
        testRatings != null
            ? (Long) testRatings.numRatings()
            : tests == null ? null : tests.map(block -> (long) block.numRows()).reduce(Long::sum);
    if (numTestRows != null && !problem.isGenerated()) {
      boolean isHeldOut =
          problem.holdoutShare() != null || (spec.isRatings() && problem.test() == null);
      loader
          .notes()
          .add(
              "Test set",
              InputNotes.count(
                      numTestRows, ratings != null && ratings.isImplicit() ? "pair" : "row")
                  + (isHeldOut ? " held out" : ""));
    }
    Map<String, String> details = new LinkedHashMap<>(problem.details());
    details.putAll(found);
    Regularizer penalty = training.objective().regularizer();
    return new LoadedProblem(
        training,
        input,
        loader.notes(),
        new RunsFile.Problem(
            spec.name(),
            training.ownSolver() != null
                ? 0
                : spec.elasticNet() == 0 || defaults.isFitted()
                    ? penalty.l1() + penalty.l2()
                    : spec.lambda(),
            defaults.hasIntercept(),
            experiment.target().objective(),
            optimum),
        LoadedProblem.facts(
            problem.shownName(), input.data(), training.objective().model(), numTestRows, details),
        ratings,
        release);
  }

  /** Implements {@code --classes}: adds the numbered classes that the training data lacks. */
  private static LoadedInput withClasses(LoadedInput input, int numClasses) {
    InputSchema schema = input.schema();
    int found = schema.classes().size();
    if (found == numClasses) {
      return input;
    }
    require(
        found < numClasses && schema.classes().equals(ClassLabels.numbered(found).names()),
        "--classes %d: the data has %d classes; omit --classes",
        numClasses,
        found);
    InputSchema extended =
        new InputSchema(
            schema.columns(),
            schema.hasHeader(),
            schema.label(),
            ClassLabels.numbered(numClasses).names(),
            schema.features(),
            schema.numHashed(),
            schema.decimal(),
            schema.missingValues(),
            schema.indexBase(),
            schema.exposure(),
            schema.notation());
    return new LoadedInput(
        input.summarized(),
        extended,
        input.scaling(),
        input.ratings(),
        input.validation(),
        input.sample());
  }
}
