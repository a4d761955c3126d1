package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.linear.PenaltySearch;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.Decision;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.stored.SavedPlan;
import dev.triptych.ml.training.TrainingProblem;
import dev.triptych.report.RunsFile;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.data.BlockTransform;
import dev.triptych.spark.data.ClassWeights;
import dev.triptych.spark.data.DataDistribution;
import dev.triptych.spark.data.EncodedRows;
import dev.triptych.spark.data.InputLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.OccurringColumns;
import dev.triptych.spark.data.ParsedInput;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RowLimit;
import dev.triptych.spark.table.ClassLabels;
import dev.triptych.spark.table.ColumnOptions;
import dev.triptych.spark.table.InputSchema;
import dev.triptych.spark.table.TableRules;
import dev.triptych.sync.SyncSettings.Parallelism;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.commons.collections4.ListUtils;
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
    Request request = experiment.layout(workers);
    int numWorkers = workers != null ? workers.value() : Math.max(experiment.workers(), numSlots);
    InputLoader loader =
        problem.loader(
            balancesLoad(request) ? InputLoader.balancing(spark) : spark,
            numWorkers,
            experiment.seed(),
            defaults.scale(),
            limit);
    ProblemLoader load = new ProblemLoader(experiment, loader, named, defaults, request, numSlots);
    if (problem.model.isRatings()) {
      return RatingsProblemLoader.problem(load);
    }
    return problem.fitsDefaults ? load.examples(load.read(), null) : load.resumedExamples();
  }

  /**
   * Loads the rows of a checkpoint from release 9427e89a or earlier. Those do not name their
   * release, so the newest rules that give as many weights apply.
   */
  private LoadedProblem resumedExamples() {
    ColumnOptions given = loader.columns();
    List<ColumnOptions> candidates = new ArrayList<>();
    for (TableRules rules : EnumSet.range(TableRules.NUMBERS, TableRules.TITLES)) {
      if (loader.options().labels().kind() == LabelKind.CLASS && !given.labelsAreIndices()) {
        candidates.add(0, given.with(rules).withLabelsAsIndices(true));
      }
      candidates.add(0, given.with(rules));
    }
    SavedPlan saved = saved();
    for (ColumnOptions columns : candidates) {
      ProblemLoader each = with(columns);
      ParsedInput read = each.readIfSuited(saved);
      if (read != null) {
        return each.examples(read, null);
      }
    }
    // This fails with the reason, or the trainer says what differs.
    ProblemLoader newest = with(candidates.get(0));
    return newest.examples(newest.read(), null);
  }

  private ProblemLoader with(ColumnOptions columns) {
    return new ProblemLoader(experiment, loader.with(columns), named, defaults, request, numSlots);
  }

  /** Returns null unless the rows can be read, and give a model with the checkpoint's weights. */
  private @Nullable ParsedInput readIfSuited(SavedPlan saved) {
    ParsedInput read = null;
    boolean isSuited = false;
    try {
      read = read();
      InputSchema schema = withClasses(read.schema());
      Model model = model(read, schema);
      requireKnownClasses(null, schema, model);
      isSuited = saved.hasWeightsOf(model);
      return isSuited ? read : null;
    } catch (InvalidInputException e) {
      return null;
    } finally {
      if (read != null && !isSuited) {
        read.close();
      }
    }
  }

  private ParsedInput read() {
    return named.load(loader, experiment.problem().test, experiment.problem().validationData());
  }

  private Model model(ParsedInput read, InputSchema schema) {
    ModelOptions spec = experiment.problem().model;
    return spec.build(read.rows().numFeatures(), schema.classes().size(), defaults.hasIntercept());
  }

  private static boolean balancesLoad(Request request) {
    return request.rows().balancing() == Request.Balancing.BY_SPEED;
  }

  /**
   * Lets fits whose test set is held out save a model of all rows.
   *
   * @param unit what the rows are called
   * @param whole loads them with a loader that holds out none
   */
  LoadedProblem refitting(
      LoadedProblem tested, String unit, Function<ProblemLoader, LoadedProblem> whole) {
    if ((experiment.compares() && !experiment.timesWholeFits()) || !experiment.savesModels()) {
      return tested;
    } else if (!experiment.compares()) {
      loader.notes().add("Saved model", "fitted again on all " + unit + " after the test");
    }
    return tested.withRefit(
        () -> {
          ProblemLoader next = of(experiment.ofSavedModels());
          return whole.apply(
              new ProblemLoader(
                  next.experiment,
                  next.loader.withoutHoldout(),
                  named,
                  defaults,
                  next.request,
                  next.numSlots));
        });
  }

  /** Returns the same loader for a problem whose notes the user has already seen. */
  ProblemLoader withNewNotes() {
    return new ProblemLoader(
        experiment,
        loader.with(loader.options(), new InputNotes()),
        named,
        defaults,
        request,
        numSlots);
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
        training.layout(fixed),
        slots);
  }

  /** Lets a comparison time whole fits of a problem, if it does that. */
  LoadedProblem withFitter(LoadedProblem problem, Function<LoadedProblem, CommandFitter> create) {
    if (!experiment.timesWholeFits()) {
      return problem;
    }
    CommandFitter fitter = create.apply(problem);
    return problem.with(fitter::close, fitter);
  }

  /** Returns the workers of data that is assigned before the planner sees its size. */
  static Choice<Integer> workers(
      Experiment experiment, @Nullable Choice<Integer> fixed, int numSlots) {
    int minimum = experiment.layout(null).requiredWorkers();
    return fixed != null
        ? fixed
        : numSlots < minimum
            ? new Choice<>(minimum, "the fewest that the settings need")
            : new Choice<>(numSlots, "one per task slot");
  }

  /**
   * Loads labeled rows. A problem that was tested passes on its objective, which is otherwise
   * chosen.
   */
  private LoadedProblem examples(ParsedInput read, @Nullable Objective tested) {
    ProblemOptions problem = experiment.problem();
    try {
      InputSchema schema = withClasses(read.schema());
      Model full = model(read, schema);
      requireKnownClasses(read.validation(), schema, full);
      OccurringColumns kept = occurring(read.rows(), full);
      ParsedInput parsed = kept == null ? read : read.restricted(kept);
      EncodedRows rows = parsed.rows();
      Model model = kept == null ? full : full.withNumFeatures(rows.numFeatures());
      ExampleBlock sample = defaults.searches() ? rows.sample(PenaltySearch.MAX_VALUES) : null;
      LoadedProblem first =
          assign(
                  // Whole fits lay out the same rows again.
                  experiment.timesWholeFits() ? rows.borrowed() : rows,
                  parsed,
                  schema,
                  kept,
                  weighing -> {
                    ExampleBlock some = sample == null ? null : weighing.apply(sample);
                    return tested == null
                        ? choose(model, some, rows)
                        : defaults.refitted(tested, model, some, rows.numRows());
                  })
              .alsoReleasing(read::close);
      PenaltySearch.Result chosen =
          new PenaltySearch.Result(first.objective(), first.training().earlier());
      return withFitter(
          loader.holdout() == null || problem.test != null
              ? first
              : refitting(first, "rows", whole -> whole.examples(whole.read(), first.objective())),
          loaded ->
              new ExampleFitter(
                  this,
                  loaded,
                  rows,
                  (training, some) ->
                      training.assign(some.borrowed(), parsed, schema, kept, unused -> chosen)));
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      read.close();
      throw e;
    }
  }

  /**
   * Returns the features to train, or null for all. Generated data and simulations study a given
   * width, model parallelism leaves features out itself, and a checkpoint of all features keeps
   * them.
   */
  private @Nullable OccurringColumns occurring(EncodedRows rows, Model full) {
    ModelOptions spec = experiment.problem().model;
    boolean keepsAll =
        spec.isUserDefined()
            || spec.name.equals(ModelOptions.NETWORK)
            || named.generated() != null
            || experiment.simulated() != null
            || experiment.settings().all(Keys.PARALLELISM).contains(Parallelism.MODEL)
            || saved().hasWeightsOf(full);
    // Only collected weights can be put back in their places. Servers allocate just the used pages.
    int most =
        ModelFamily.of(full).has(ModelFamily.Trait.LINEAR)
            ? Experiment.MAX_COLLECTED / full.parametersPerFeature() - 1
            : Integer.MAX_VALUE;
    return keepsAll ? null : rows.occurring(most);
  }

  /**
   * Lays out the rows for this experiment, and applies {@code --class-weights}.
   *
   * @param penalty chooses the objective for rows that are weighted in the given way
   */
  private LoadedProblem assign(
      EncodedRows rows,
      ParsedInput parsed,
      InputSchema schema,
      @Nullable OccurringColumns kept,
      Function<BlockTransform, PenaltySearch.Result> penalty) {
    ModelOptions spec = experiment.problem().model;
    // Catalog datasets are documented with their mapped labels.
    ClassLabels classes = named.catalogued() == null ? new ClassLabels(schema.classes()) : null;
    ClassWeights weights =
        spec.classWeights == null
            ? null
            : ClassWeights.parse(spec.classWeights, spec.labelKind(), classes);
    int width = spec.weightsPerFeature();
    Layout layout =
        rows.layout(
            request, width, spec.numHiddenWeights(), !experiment.stragglers().isNone(), numSlots);
    DataSummary.Statistics wanted = request.statistics((long) rows.numFeatures() * width);
    TrainingData loaded = rows.load(layout, weights == null ? wanted : DataSummary.Statistics.NONE);
    BlockTransform weighing = weights == null ? block -> block : weights.weighing(loaded);
    TrainingData data =
        (weights == null ? loaded : loaded.replacedBy(weighing, wanted)).withTest(parsed.test());
    JavaRDD<ExampleBlock> validation =
        parsed.validation() == null ? null : parsed.validation().map(weighing::apply);
    PenaltySearch.Result chosen = penalty.apply(weighing);
    return problem(
        training(
            chosen.objective(),
            data,
            validation,
            balancesLoad(request)
                ? ListUtils.union(rows.readingLines(), chosen.decisions())
                : chosen.decisions()),
        new LoadedProblem.Input(data, schema, rows.scaling(), null, kept),
        isAsPublished()
            ? named.optimum(spec.name, chosen.objective().lambda(), defaults.hasIntercept())
            : null,
        Map.of("scale", defaults.scale()),
        null,
        data::release);
  }

  /** Chooses the objective, and tells the user what the options left open. */
  private PenaltySearch.Result choose(
      Model model, @Nullable ExampleBlock sample, EncodedRows rows) {
    PenaltySearch.Result chosen = defaults.objective(model, sample, rows.numRows(), saved());
    InputNotes notes = loader.notes();
    if (rows.scaling() != null && defaults.scale().equals("auto")) {
      notes.add("Scale", "numbers standardized");
    }
    for (Decision line : chosen.decisions()) {
      notes.add(line.topic(), line.value() + " (" + line.reason() + ")");
    }
    if (rows.scaling() != null
        && experiment.problem().model.isUserDefined()
        && !ModelFamily.of(model).has(ModelFamily.Trait.LINEAR)) {
      notes.warn(
          "--scale: the weights of a user-defined model apply to scaled features; the factors are saved in the folder scaling");
    }
    return chosen;
  }

  /** Returns true if a known optimum of the data applies. */
  private boolean isAsPublished() {
    ProblemOptions problem = experiment.problem();
    return problem.model.elasticNet == 0
        && problem.model.classWeights == null
        && problem.table.holdoutShare == null
        && problem.validationShare() == null
        && experiment.target().quality() == null
        && loader.notes().sample() == null
        && defaults.scale().equals(named.defaultScale());
  }

  private void requireKnownClasses(
      @Nullable JavaRDD<ExampleBlock> validation, InputSchema schema, Model model) {
    ModelOptions spec = experiment.problem().model;
    int numClasses = schema.classes().size();
    require(
        !spec.name.equals(ModelOptions.NETWORK)
            || experiment.problem().classes != null
            || spec.layers[spec.layers.length - 1] == numClasses,
        "--layers %s: expected %d as the last size, one for each class of the data",
        spec.sizes(),
        numClasses);

    require(
        validation == null || LoadedProblem.hasKnownClasses(validation, schema, model),
        "--validation: expected only the %d classes of the training data; remove the other rows",
        numClasses);
  }

  /** Returns the plan of the checkpoint that the run resumes. */
  SavedPlan saved() {
    return Experiment.saved(experiment.settings(), HadoopConf.of(loader.spark().sparkContext()));
  }

  /** Returns the problem of rows that are assigned already. */
  TrainingProblem training(
      Objective objective,
      TrainingData data,
      @Nullable JavaRDD<ExampleBlock> validation,
      List<Decision> earlier) {
    return new TrainingProblem(
        objective,
        unused -> data,
        null,
        () -> validation,
        experiment.validationRequest(),
        earlier,
        false,
        null);
  }

  /** Adds the facts for the terminal and {@code runs.json}. */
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
      String unit = ratings != null && ratings.isImplicit() ? "pair" : "row";
      loader
          .notes()
          .add("Test set", InputNotes.count(numTestRows, unit) + (isHeldOut ? " held out" : ""));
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
            problem.shownName, input, training.objective().model(), numTestRows, details),
        ratings,
        release,
        null,
        null);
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
