package dev.triptych.cli;

import static dev.triptych.cli.OptionValues.requirePositive;
import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Suggestion;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.LabelRule;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.loss.Losses;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.FactorizationMachine;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.MultilayerPerceptron;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.model.Softmax;
import dev.triptych.datasets.SyntheticSpec;
import dev.triptych.report.RunsFile;
import dev.triptych.spark.data.Access;
import dev.triptych.spark.data.ClassWeights;
import dev.triptych.spark.data.DataDistribution;
import dev.triptych.spark.data.InputLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.LoadedInput;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.data.Scale;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.model.UserDefined;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.table.ClassLabels;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Which problem, on which data. */
final class ProblemOptions {
  private static final String SOFTMAX = "softmax";
  private static final String MACHINE = "fm";
  private static final String MACHINE_REGRESSION = "fm-regression";
  private static final String RATINGS = "mf";
  private static final String NETWORK = "mlp";

  /** Of ratings that are held out for testing. */
  private static final double TEST_SHARE = 0.2;

  /** Workers that are not there need no tasks; their shares are cut later. */
  private static final int TASKS_OF_SIMULATED = 4;

  @Option(
      names = "--data",
      paramLabel = "NAME|PATH|synthetic:SPEC",
      description =
          "A catalog name, a path of LIBSVM, CSV, Parquet, ORC or JSON files, table:NAME"
              + " for a Spark table, or generated data such as"
              + " synthetic:clicklog,rows=20000,features=10000 (default: ${DEFAULT-VALUE}).")
  String data = "synthetic:clicklog";

  @Option(
      names = "--test",
      paramLabel = "NAME:SPLIT|PATH",
      description = "Test set (default: the test split of a catalog or generated dataset, if any).")
  @Nullable String test;

  @Option(
      names = "--problem",
      paramLabel = "NAME",
      description =
          "logistic, linear, hinge, squared-hinge, smooth-hinge, huber, poisson, softmax,"
              + " fm and fm-regression (factorization machine), mf (matrix factorization of"
              + " ratings), mlp (multilayer perceptron), or class:NAME for a custom Loss or Model"
              + " on the class path (default: ${DEFAULT-VALUE}).")
  String problem = "logistic";

  @Option(
      names = "--factors",
      paramLabel = "K",
      description = "fm, mf: latent factors per feature, user or item (default: ${DEFAULT-VALUE}).")
  int factors = 10;

  @Option(
      names = "--init-scale",
      paramLabel = "S",
      defaultValue = "0.05",
      description =
          "fm, mf: initialize factors uniformly between -S and S (default: ${DEFAULT-VALUE}).")
  double initScale = 0.05;

  @Option(
      names = "--layers",
      split = ",",
      hideParamSyntax = true,
      paramLabel = "D,H,..,K",
      description = "mlp: sizes of all layers, from features to classes, such as 784,128,10.")
  int[] layers = {};

  @Option(
      names = "--lambda",
      paramLabel = "L",
      defaultValue = "1e-4",
      description = "Regularization strength in (L/2)|w|^2 (default: ${DEFAULT-VALUE}).")
  double lambda = 1e-4;

  @Option(
      names = "--elastic-net",
      paramLabel = "A",
      defaultValue = "0",
      description =
          "L1 ratio in the penalty L (A |w|_1 + (1-A)/2 |w|^2): 0 ridge, 1 lasso (default:"
              + " ${DEFAULT-VALUE}).")
  double elasticNet;

  @Option(
      names = "--class-weights",
      paramLabel = "HOW",
      description =
          "Class weights: balanced (each class contributes equally to the loss) or a list"
              + " such as 0=1,1=5 (default: unweighted).")
  @Nullable String classWeights;

  @Option(
      names = "--intercept",
      fallbackValue = "true",
      description = "Add an intercept, which is not penalized.")
  boolean intercept;

  @Option(
      names = "--scale",
      paramLabel = "HOW",
      description =
          "Feature scaling: none, minmax, standard or a factor such as 1/255 (default: the"
              + " catalog's setting, otherwise none).")
  @Nullable String scale;

  @Option(
      names = "--features",
      paramLabel = "D",
      description = "Number of features, if the largest index does not occur in the file.")
  @Nullable Integer features;

  @Option(
      names = "--label-column",
      paramLabel = "NAME",
      description =
          "Label column; a 1-based index if there is no header (default: label, else the"
              + " first column of a CSV file).")
  @Nullable String labelColumn;

  /** Number of softmax classes; set by {@link DeprecatedOptions}. */
  @Nullable Integer classes;

  @Mixin final TableOptions table = new TableOptions();
  @Mixin final ReaderOptions reader = new ReaderOptions();

  @Option(
      names = "--partition",
      paramLabel = "HOW",
      defaultValue = "iid",
      description =
          "Partitioning of examples among workers: iid, by-label or dirichlet:ALPHA (random"
              + " label proportions, closer to IID for larger ALPHA) (default: ${DEFAULT-VALUE}).")
  DataDistribution partition = DataDistribution.IID;

  /** Refuses what can be refused before Spark starts; a user's class is found here. */
  void check() {
    if (!isUserDefined()) {
      List<String> names = new ArrayList<>(Losses.names());
      names.addAll(List.of(SOFTMAX, MACHINE, MACHINE_REGRESSION, RATINGS, NETWORK));
      Suggestion.requireOneOf("--problem", problem, names);
    }
    LabelKind labels = labelKind();
    table.check(labels, isRatings());
    ReadOptions unusedReading = reader.values();
    require(
        test == null || table.holdoutShare == null,
        "--holdout: expected either --holdout or --test, got both");
    require(factors >= 1, "--factors: expected at least 1, got %d", factors);
    requirePositive("--init-scale", initScale);
    require(
        !problem.equals(NETWORK)
            || (layers.length >= 3 && Arrays.stream(layers).allMatch(size -> size > 0)),
        "--layers: --problem mlp needs at least three sizes of at least 1, from features to"
            + " classes, such as 784,128,10; got \"%s\"",
        sizes());
    require(
        lambda >= 0 && lambda <= Double.MAX_VALUE,
        "--lambda: expected a number of at least 0, got %s",
        lambda);
    require(
        elasticNet >= 0 && elasticNet <= 1,
        "--elastic-net: expected a number from 0 to 1, got %s",
        elasticNet);
    require(features == null || features >= 1, "--features: expected at least 1, got %d", features);
    if (scale != null) {
      Scale unused = Scale.parse(scale);
    }
    if (classWeights != null) {
      require(!isRatings(), "--class-weights: ratings have no classes");
      ClassWeights.requireClasses(labels);
    }
  }

  private boolean isUserDefined() {
    return problem.startsWith(UserDefined.PREFIX);
  }

  private boolean isRatings() {
    return problem.equals(RATINGS);
  }

  private String sizes() {
    return Arrays.stream(layers).mapToObj(String::valueOf).collect(Collectors.joining(","));
  }

  /** Which labels the problem takes. */
  private LabelKind labelKind() {
    return switch (problem) {
      case SOFTMAX, NETWORK -> LabelKind.CLASS;
      case MACHINE -> LabelKind.BINARY;
      case MACHINE_REGRESSION, RATINGS -> LabelKind.REAL;
      default ->
          isUserDefined() ? UserDefined.named(problem).labelKind() : linearLoss().labelKind();
    };
  }

  private Loss linearLoss() {
    return Losses.byName(problem).orElseThrow();
  }

  /** Reads, fetches or generates the data and puts the problem together. */
  LoadedProblem load(SparkSession spark, RunOptions run, Access access) {
    NamedData named = NamedData.of(data);
    String scaling = isRatings() ? "none" : scale != null ? scale : named.defaultScale();
    InputLoader loader =
        new InputLoader(
            spark,
            loadOptions(run, scaling),
            reader.values(),
            table.columns(labelColumn),
            table.holdout(run.seed),
            new InputNotes(),
            access);
    return isRatings()
        ? loadRatings(named, loader, run)
        : loadExamples(named, loader, run, scaling);
  }

  private LoadedProblem loadExamples(
      NamedData named, InputLoader loader, RunOptions run, String scaling) {
    LoadedInput input = named.load(loader, test);
    if (classes != null && problem.equals(SOFTMAX)) {
      input = DeprecatedOptions.withClasses(input, classes);
    }
    TrainingData loaded = input.data();
    if (classWeights != null) {
      // Catalogue sets are documented with their mapped labels.
      loaded =
          ClassWeights.parse(
                  classWeights,
                  labelKind(),
                  named.catalogued() == null ? new ClassLabels(input.schema().classes()) : null)
              .weigh(loaded);
    }
    Model model = model(loaded.numFeatures(), input.schema().classes().size());
    if (named.generated() == null && named.catalogued() == null && !isUserDefined()) {
      InterceptWarning.addTo(loader.notes(), model, lambda, loaded);
    }
    if (input.scaling() != null && isUserDefined() && !(model instanceof LinearModel)) {
      loader
          .notes()
          .warn(
              "--scale: the weights of a user-defined model apply to scaled features; the factors are saved in the folder scaling");
    }
    boolean isAsPublished =
        elasticNet == 0
            && classWeights == null
            && table.holdoutShare == null
            && scaling.equals(named.defaultScale());
    Double optimum = isAsPublished ? named.optimum(problem, lambda, intercept) : null;
    return problem(model, loaded, input, loader.notes(), optimum, run, Map.of("scale", scaling));
  }

  private LoadedProblem loadRatings(NamedData named, InputLoader loader, RunOptions run) {
    require(
        test == null,
        "--test: not supported by mf, which holds out a fifth of the ratings (sampled"
            + " with --seed) or generates test=ROWS");
    LoadedInput input =
        named.loadRatings(loader, Objects.requireNonNullElse(table.holdoutShare, TEST_SHARE));
    Ratings ratings = Objects.requireNonNull(input.ratings());
    int users = ratings.users().length;
    int items = ratings.items().length;
    Map<String, String> sizes = new LinkedHashMap<>();
    sizes.put("users", String.valueOf(users));
    sizes.put("items", String.valueOf(items));
    Model model =
        FactorizationMachine.ofRatings(users, items, factors, true, ratings.mean(), initScale);
    return problem(model, ratings.data(), input, loader.notes(), null, run, sizes);
  }

  private LoadOptions loadOptions(RunOptions run, String scaling) {
    boolean dependsOnLabels = partition.kind() == DataDistribution.Kind.DIRICHLET;
    return new LoadOptions(
        run.isSimulated && !dependsOnLabels
            ? Math.min(run.workers, TASKS_OF_SIMULATED)
            : run.workers,
        partition,
        run.seed,
        features,
        Scale.parse(scaling),
        LabelRule.of(labelKind()),
        labelColumn);
  }

  /**
   * @param more of what the objective depends on, by name
   */
  private LoadedProblem problem(
      Model model,
      TrainingData loaded,
      LoadedInput input,
      InputNotes notes,
      @Nullable Double optimum,
      RunOptions run,
      Map<String, String> more) {
    JavaRDD<ExampleBlock> tests = loaded.test();
    Long numTestRows =
        tests == null ? null : tests.map(block -> (long) block.numRows()).reduce(Long::sum);
    if (numTestRows != null && !data.startsWith(SyntheticSpec.PREFIX)) {
      notes.add(
          "Test set",
          InputNotes.count(numTestRows, "row")
              + (table.holdoutShare != null || isRatings() ? " held out" : ""));
    }
    Map<String, String> details = details(more);
    details.putAll(table.details(run.seed));
    if (!reader.missingValues.isEmpty()) {
      details.put("missing values", String.join(",", reader.missingValues));
    }
    return new LoadedProblem(
        new Objective(model, Regularizer.elasticNet(lambda, elasticNet)),
        loaded,
        input,
        notes,
        new RunsFile.Problem(problem, lambda, intercept, run.target, optimum),
        new RunsFile.Data(
            Secrets.hidden(data, loaded.blocks().context().getConf()),
            loaded.numRows(),
            loaded.numFeatures(),
            loaded.numStored(),
            numTestRows,
            details));
  }

  /** What else the objective depends on: reports of runs that differ in it are not merged. */
  Map<String, String> details(Map<String, String> more) {
    Map<String, String> details = new LinkedHashMap<>();
    details.put(RunsFile.Data.PARTITION, partition.toString());
    if (data.startsWith(SyntheticSpec.PREFIX)) {
      details.put("generated", SyntheticSpec.parse(data).text());
    }
    if (labelColumn != null) {
      details.put("label column", labelColumn);
    }
    details.putAll(more);
    if (problem.equals(NETWORK)) {
      details.put("layers", sizes());
    } else if (List.of(MACHINE, MACHINE_REGRESSION, RATINGS).contains(problem)) {
      details.put("factors", String.valueOf(factors));
    }
    if (elasticNet != 0) {
      details.put("elastic net", String.valueOf(elasticNet));
    }
    if (classWeights != null) {
      details.put("class weights", classWeights);
    }
    return details;
  }

  /**
   * The model for data that are loaded.
   *
   * @throws InvalidInputException if they do not fit together
   */
  private Model model(int numFeatures, int numClasses) {
    try {
      return switch (problem) {
        case SOFTMAX -> new Softmax(numClasses, numFeatures, intercept);
        case MACHINE -> machine(new LogisticLoss(), numFeatures);
        case MACHINE_REGRESSION -> machine(new SquaredLoss(), numFeatures);
        case NETWORK -> network(numFeatures, numClasses - 1);
        default ->
            isUserDefined()
                ? UserDefined.named(problem).model(numFeatures, intercept)
                : new LinearModel(linearLoss(), numFeatures, intercept);
      };
    } catch (InvalidInputException e) {
      throw e;
    } catch (IllegalArgumentException e) {
      throw new InvalidInputException("--problem " + problem + ": " + e.getMessage(), e);
    }
  }

  private Model machine(Loss loss, int numFeatures) {
    return new FactorizationMachine(loss, numFeatures, factors, initScale);
  }

  private Model network(int numFeatures, int largest) {
    require(
        layers[0] == numFeatures,
        "--layers %s: the data has %d features, the first layer %d",
        sizes(),
        numFeatures,
        layers[0]);
    int numClasses = layers[layers.length - 1];

    require(
        largest < numClasses,
        "--layers %s: the data has a label %d; expected labels from 0 to %d",
        sizes(),
        largest,
        numClasses - 1);
    return new MultilayerPerceptron(layers);
  }
}
