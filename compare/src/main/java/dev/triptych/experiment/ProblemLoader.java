package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.linear.PenaltySearch;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.Decision;
import dev.triptych.ml.training.TrainingProblem;
import dev.triptych.report.RunsFile;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.data.BlockTransform;
import dev.triptych.spark.data.ClassWeights;
import dev.triptych.spark.data.DataDistribution;
import dev.triptych.spark.data.EncodedRows;
import dev.triptych.spark.data.InputLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.ParsedInput;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RowLimit;
import dev.triptych.spark.table.ClassLabels;
import dev.triptych.spark.table.InputSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/** Reads, fetches or generates the data of an experiment and builds its objective. */
record ProblemLoader(
    Experiment experiment,
    InputLoader loader,
    NamedData named,
    ProblemDefaults defaults,
    Request request,
    int numSlots) {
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
    ProblemOptions problem = experiment.problem();

    NamedData named = NamedData.of(problem.data(), spark.sessionState().newHadoopConf(), progress);

    ProblemDefaults defaults = ProblemDefaults.of(experiment, named);
    boolean dependsOnLabels = problem.partition.kind() == DataDistribution.Kind.DIRICHLET;
    if (workers != null && experiment.simulated() != null && !dependsOnLabels) {
      workers = new Choice<>(Math.min(workers.value(), TASKS_OF_SIMULATION), workers.reason());
    }
    Request request = new Requests(experiment).ofLayout(workers);
    int numWorkers = workers != null ? workers.value() : Math.max(experiment.workers(), numSlots);
    InputLoader loader =
        problem.loader(spark, numWorkers, experiment.seed(), defaults.scale(), limit);
    ProblemLoader load = new ProblemLoader(experiment, loader, named, defaults, request, numSlots);
    return problem.model.isRatings() ? RatingsProblemLoader.problem(load) : load.examples();
  }

  /** Returns the loader that a training on the same input would have. */
  ProblemLoader of(Experiment training) {
    int slots = Math.max(1, TaskSlots.now(loader.spark().sparkContext()));
    Choice<Integer> fixed = ExperimentRunner.fixedWorkers(training, slots);
    LoadOptions options = loader.options().withWorkers(workers(training, fixed, slots).value());
    return new ProblemLoader(
        training,
        loader.with(options, new InputNotes()),
        named,
        defaults,
        new Requests(training).ofLayout(fixed),
        slots);
  }

  /** Lets a comparison time whole fits of a problem, if it does that. Ratings have no rows here. */
  LoadedProblem withFitter(
      LoadedProblem problem, @Nullable EncodedRows rows, CommandFitter.Reload reload) {
    if (!experiment.timesWholeFits()) {
      return problem;
    }
    CommandFitter fitter = new CommandFitter(this, problem, rows, reload);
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
    ProblemOptions problem = experiment.problem();
    ParsedInput parsed = named.load(loader, problem.test, problem.validationData());
    List<Runnable> releases = new ArrayList<>(List.of(parsed::close));
    Runnable release = () -> releases.forEach(Runnable::run);
    try {
      EncodedRows rows = parsed.rows();
      InputSchema schema = withClasses(parsed.schema());
      ExampleBlock sample = defaults.searches() ? rows.sample(PenaltySearch.MAX_VALUES) : null;
      // Whole fits lay out the same rows again.
      Assigned assigned =
          assign(experiment.timesWholeFits() ? rows.borrowed() : rows, parsed, schema);
      LoadedProblem.Input input = assigned.input;
      releases.add(input.data()::release);
      Model model =
          problem.model.build(rows.numFeatures(), schema.classes().size(), defaults.hasIntercept());
      requireKnownClasses(input, parsed.validation(), model);
      PenaltySearch.Result chosen =
          defaults.objective(
              model,
              sample == null ? null : assigned.weighing.apply(sample),
              input.data().numRows(),
              resumedManifest());
      describe(input, chosen);
      return withFitter(
          examples(assigned, chosen).with(release, null),
          rows,
          (training, some) ->
              training.examples(
                  training.assign(Objects.requireNonNull(some).borrowed(), parsed, schema),
                  chosen));
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      release.run();
      throw e;
    }
  }

  /** Rows that are laid out for this experiment, after {@code --class-weights}. */
  private record Assigned(
      LoadedProblem.Input input,
      BlockTransform weighing,
      @Nullable JavaRDD<ExampleBlock> validation) {}

  private Assigned assign(EncodedRows rows, ParsedInput parsed, InputSchema schema) {
    ProblemOptions problem = experiment.problem();
    int width = problem.model.weightsPerFeature();
    // Catalog datasets are documented with their mapped labels.
    ClassWeights weights =
        problem.model.classWeights == null
            ? null
            : ClassWeights.parse(
                problem.model.classWeights,
                problem.model.labelKind(),
                named.catalogued() == null ? new ClassLabels(schema.classes()) : null);
    Layout layout = rows.layout(request, width, !experiment.stragglers().isNone(), numSlots);
    DataSummary.Statistics wanted = request.statistics((long) rows.numFeatures() * width);
    TrainingData data = rows.load(layout, weights == null ? wanted : DataSummary.Statistics.NONE);
    BlockTransform weighing = weights == null ? block -> block : weights.weighing(data);
    data = weights == null ? data : data.replacedBy(weighing, wanted);
    return new Assigned(
        new LoadedProblem.Input(data.withTest(parsed.test()), schema, rows.scaling(), null),
        weighing,
        parsed.validation() == null ? null : parsed.validation().map(weighing::apply));
  }

  private void describe(LoadedProblem.Input input, PenaltySearch.Result chosen) {
    InputNotes notes = loader.notes();
    if (input.scaling() != null && defaults.scale().equals("auto")) {
      notes.add("Scale", "numbers standardized");
    }
    chosen
        .decisions()
        .forEach(line -> notes.add(line.topic(), line.value() + " (" + line.reason() + ")"));
    if (input.scaling() != null
        && experiment.problem().model.isUserDefined()
        && !ModelFamily.of(chosen.objective().model()).has(ModelFamily.Trait.LINEAR)) {
      notes.warn(
          "--scale: the weights of a user-defined model apply to scaled features; the factors are saved in the folder scaling");
    }
  }

  private LoadedProblem examples(Assigned rows, PenaltySearch.Result chosen) {
    ProblemOptions problem = experiment.problem();
    ModelOptions spec = problem.model;
    Objective objective = chosen.objective();
    boolean isAsPublished =
        spec.elasticNet == 0
            && problem.model.classWeights == null
            && problem.table.holdoutShare == null
            && problem.validationShare() == null
            && experiment.target().quality() == null
            && loader.notes().sample() == null
            && defaults.scale().equals(named.defaultScale());
    Double optimum =
        isAsPublished
            ? named.optimum(spec.name, objective.lambda(), defaults.hasIntercept())
            : null;
    return problem(
        objective,
        rows.input,
        rows.validation,
        chosen.decisions(),
        optimum,
        Map.of("scale", defaults.scale()),
        null);
  }

  private void requireKnownClasses(
      LoadedProblem.Input input, @Nullable JavaRDD<ExampleBlock> validation, Model model) {
    ModelOptions spec = experiment.problem().model;
    int numClasses = input.schema().classes().size();
    require(
        !spec.name.equals(ModelOptions.NETWORK)
            || experiment.problem().classes != null
            || spec.layers[spec.layers.length - 1] == numClasses,
        "--layers %s: expected %d as the last size, one for each class of the data",
        spec.sizes(),
        numClasses);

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
      LoadedProblem.Input input,
      @Nullable JavaRDD<ExampleBlock> validation,
      List<Decision> earlier,
      @Nullable Double optimum,
      Map<String, String> found,
      @Nullable LoadedRatings ratings) {
    TrainingProblem training =
        new TrainingProblem(
            objective,
            unused -> input.data(),
            null,
            () -> validation,
            Requests.generalization(experiment),
            earlier,
            false,
            null);
    return problem(
        training,
        input,
        optimum,
        found,
        ratings,
        // A test set of examples outlives each of the fits on them.
        ratings == null ? input.data()::release : input.data()::unpersist);
  }

  LoadedProblem problem(
      TrainingProblem training,
      LoadedProblem.Input input,
      @Nullable Double optimum,
      Map<String, String> found,
      @Nullable LoadedRatings ratings,
      Runnable release) {
    RatingTable testRatings = ratings == null ? null : ratings.test();
    ProblemOptions problem = experiment.problem();
    ModelOptions spec = problem.model;
    JavaRDD<ExampleBlock> tests = input.data().test();
    Long numTestRows =
        testRatings != null
            ? (Long) testRatings.numRatings()
            : tests == null ? null : tests.map(block -> (long) block.numRows()).reduce(Long::sum);
    if (numTestRows != null && !problem.isGenerated()) {
      boolean isHeldOut =
          problem.table.holdoutShare != null || (spec.isRatings() && problem.test == null);
      loader
          .notes()
          .add(
              "Test set",
              InputNotes.count(
                      numTestRows, ratings != null && ratings.isImplicit() ? "pair" : "row")
                  + (isHeldOut ? " held out" : ""));
    }
    Map<String, String> details = problem.details(experiment.seed());
    details.putAll(found);
    Regularizer penalty = training.objective().regularizer();
    return new LoadedProblem(
        training,
        input,
        loader.notes(),
        new RunsFile.Problem(
            spec.name,
            training.ownSolver() != null
                ? 0
                : spec.elasticNet == 0 || defaults.isFitted()
                    ? penalty.l1() + penalty.l2()
                    : spec.lambda,
            defaults.hasIntercept(),
            experiment.target().objective(),
            optimum),
        LoadedProblem.facts(
            problem.shownName, input.data(), training.objective().model(), numTestRows, details),
        ratings,
        release);
  }

  /** Implements {@code --classes}: adds the numbered classes that the training data lacks. */
  private InputSchema withClasses(InputSchema schema) {
    Integer numClasses = experiment.problem().classes;
    int found = schema.classes().size();
    if (numClasses == null
        || found == numClasses
        || !experiment.problem().model.name.equals(ModelOptions.SOFTMAX)) {
      return schema;
    }
    require(
        found < numClasses && schema.classes().equals(ClassLabels.numbered(found).names()),
        "--classes %d: the data has %d classes; omit --classes",
        numClasses,
        found);
    return schema.withLabel(schema.label(), ClassLabels.numbered(numClasses).names());
  }
}
