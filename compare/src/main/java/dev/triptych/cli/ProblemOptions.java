package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Suggestion;
import dev.triptych.core.data.LabelRule;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.loss.Losses;
import dev.triptych.datasets.SyntheticSpec;
import dev.triptych.experiment.ModelSpec;
import dev.triptych.experiment.ProblemSpec;
import dev.triptych.experiment.Scope;
import dev.triptych.report.RunsFile;
import dev.triptych.spark.data.ClassWeights;
import dev.triptych.spark.data.DataDistribution;
import dev.triptych.spark.data.Scale;
import dev.triptych.spark.read.ReadOptions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.SparkConf;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Which problem, on which data. */
final class ProblemOptions {
  @Option(
      names = "--data",
      paramLabel = "NAME|PATH|synthetic:SPEC",
      description =
          "A catalog name, a path of LIBSVM, CSV, Parquet, ORC or JSON files, table:NAME"
              + " for a Spark table, or generated data such as"
              + " synthetic:clicklog,rows=20000,features=10000 (default: ${DEFAULT-VALUE},"
              + " with 300000 rows and 20000 features if compare repeats runs of a linear model).")
  String data = "synthetic:clicklog";

  @Option(
      names = "--test",
      paramLabel = "NAME:SPLIT|PATH",
      description = "Test set (default: the test split of a catalog or generated dataset, if any).")
  @Nullable String test;

  @Option(
      names = "--validation",
      paramLabel = "SHARE|NAME:SPLIT|PATH",
      description =
          "Stop when the loss on these rows no longer improves, and keep the best weights; compare ranks by it. A share"
              + " such as 0.1 holds out random training rows, and 0 none (default: a few percent for fm, mf"
              + " and mlp without --epochs, otherwise none).")
  @Nullable String validation;

  @Option(
      names = "--problem",
      paramLabel = "NAME",
      description =
          "logistic, linear, hinge, squared-hinge, smooth-hinge, huber, poisson, softmax,"
              + " fm and fm-regression (factorization machine), mf (matrix factorization of"
              + " ratings or events), mlp (multilayer perceptron), or class:NAME for a custom Loss or Model"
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
          "fm, mf: initialize factors uniformly between -S and S; makes mf step on single ratings (default: ${DEFAULT-VALUE}; usually 0.01 for mf).")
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
      description =
          "Regularization strength in (L/2)|w|^2 (default: cross-validated for linear models of your own data, otherwise ${DEFAULT-VALUE}; mf, and fm on sparse data, get a weight decay instead).")
  double lambda = 1e-4;

  @Option(
      names = "--elastic-net",
      paramLabel = "A",
      defaultValue = "0",
      description =
          "L1 ratio in the penalty L (A |w|_1 + (1-A)/2 |w|^2): 0 ridge, 1 lasso (default:"
              + " ${DEFAULT-VALUE}).")
  double elasticNet;

  @Scope(commandLineOnly = true)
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
      description = "Add an intercept, which is not penalized (default for your own data).")
  @Nullable Boolean intercept;

  @Option(names = "--no-intercept", fallbackValue = "true", description = "Fit no intercept.")
  boolean noIntercept;

  @Scope(commandLineOnly = true)
  @Option(
      names = "--scale",
      paramLabel = "HOW",
      description =
          "Feature scaling: auto (numbers are standardized, indicators are 0 or 1), none, minmax, standard or a factor such as 1/255 (default: auto"
              + " for your own data without --lambda, otherwise the catalog's setting or none).")
  @Nullable String scale;

  @Option(
      names = "--features",
      paramLabel = "D",
      description = "Number of features, if the largest index does not occur in the file.")
  @Nullable Integer features;

  @Option(
      names = "--classes",
      paramLabel = "K",
      description =
          "Number of classes, if the labels are the indices 0 to K - 1 and some do not occur in the data (default: the classes of the data).")
  @Nullable Integer classes;

  @Option(
      names = "--label-column",
      paramLabel = "NAME",
      description =
          "Label column; a 1-based index if there is no header (default: label, or 1 without a header).")
  @Nullable String labelColumn;

  @Mixin final TableOptions table = new TableOptions();
  @Mixin final ReaderOptions reader = new ReaderOptions();

  @Scope(commandLineOnly = true)
  @Option(
      names = "--partition",
      paramLabel = "HOW",
      defaultValue = "iid",
      description =
          "Partitioning of examples among workers: iid, by-label or dirichlet:ALPHA (random"
              + " label proportions, closer to IID for larger ALPHA) (default: ${DEFAULT-VALUE}).")
  DataDistribution partition = DataDistribution.IID;

  /** False if the run resumes a checkpoint whose objective and encoding have fixed defaults. */
  boolean fitsDefaults = true;

  /** Refuses what can be refused before Spark starts; a user's class is found here. */
  void check() {
    ModelSpec model = model();
    if (!model.isUserDefined()) {
      List<String> names = new ArrayList<>(Losses.names());
      names.addAll(
          List.of(
              ModelSpec.SOFTMAX,
              ModelSpec.MACHINE,
              ModelSpec.MACHINE_REGRESSION,
              ModelSpec.RATINGS,
              ModelSpec.NETWORK));
      Suggestion.requireOneOf("--problem", problem, names);
    }
    LabelKind labels = model.labelKind();
    table.check(labels, model.isRatings());
    ReadOptions unusedReading = reader.values();
    require(
        test == null || table.holdoutShare == null,
        "--holdout: expected either --holdout or --test, got both");
    Double share = validationShare();
    require(
        share == null || (share >= 0 && share < 1),
        "--validation: expected a share from 0 to below 1, or the path of a data file, got %s",
        validation);
    require(
        validation == null || share != null || !model.isRatings(),
        "--validation: expected a share such as 0.1 for --problem mf, got %s",
        validation);
    require(
        validation == null || !(validation.equals(test) || validation.equals(data)),
        "--validation: expected other rows than those of --data and --test; a share such as 0.1 holds out training rows");
    require(
        !noIntercept || !Boolean.TRUE.equals(intercept),
        "--no-intercept: expected either this or --intercept, got both");
    require(factors >= 1, "--factors: expected at least 1, got %d", factors);
    require(
        initScale > 0 && initScale <= Double.MAX_VALUE,
        "--init-scale: expected a positive number, got %s",
        initScale);
    require(
        !problem.equals(ModelSpec.NETWORK)
            || (layers.length >= 3 && Arrays.stream(layers).allMatch(size -> size > 0)),
        "--layers: --problem mlp needs at least three sizes of at least 1, from features to"
            + " classes, such as 784,128,10; got \"%s\"",
        model.sizes());
    require(
        lambda >= 0 && lambda <= Double.MAX_VALUE,
        "--lambda: expected a number of at least 0, got %s",
        lambda);
    require(
        elasticNet >= 0 && elasticNet <= 1,
        "--elastic-net: expected a number from 0 to 1, got %s",
        elasticNet);
    require(features == null || features >= 1, "--features: expected at least 1, got %d", features);
    require(
        classes == null || (classes >= 2 && classes <= LabelRule.MAX_CLASSES),
        "--classes: expected 2 to %d, got %d",
        LabelRule.MAX_CLASSES,
        classes);
    if (scale != null) {
      Scale unused = Scale.parse(scale);
    }
    if (classWeights != null) {
      require(!model.isRatings(), "--class-weights: ratings have no classes");
      ClassWeights.requireClasses(labels);
    }
  }

  private @Nullable Double validationShare() {
    return validation != null && validation.matches("[-+]?(\\d+\\.?\\d*|\\.\\d+)([eE][-+]?\\d+)?")
        ? Double.valueOf(validation)
        : null;
  }

  private ModelSpec model() {
    return new ModelSpec(
        problem,
        factors,
        initScale,
        Arrays.stream(layers).boxed().toList(),
        lambda,
        elasticNet,
        noIntercept ? Boolean.FALSE : intercept);
  }

  /** Returns the checked options as a value, for the given {@code --data}. */
  ProblemSpec spec(String source, long seed, SparkConf conf) {
    return new ProblemSpec(
        source,
        Secrets.hidden(source, conf),
        test,
        validationShare() == null ? validation : null,
        validationShare(),
        model(),
        reader.values(),
        table
            .columns(labelColumn, !fitsDefaults && !model().isRatings())
            .withLabelsAsIndices(classes != null),
        table.holdoutShare,
        table.isHoldoutRandom || !fitsDefaults,
        table.feedback == null ? null : (Boolean) table.feedback.equals("implicit"),
        classWeights,
        scale,
        features,
        classes,
        partition,
        fitsDefaults,
        details(source, seed));
  }

  /** What else the objective depends on: reports of runs that differ in it are not merged. */
  private Map<String, String> details(String source, long seed) {
    Map<String, String> details = new LinkedHashMap<>();
    details.put(RunsFile.Data.PARTITION, partition.toString());
    if (source.startsWith(SyntheticSpec.PREFIX)) {
      details.put("generated", SyntheticSpec.parse(source).text());
    }
    if (labelColumn != null) {
      details.put("label column", labelColumn);
    }
    if (problem.equals(ModelSpec.NETWORK)) {
      details.put("layers", model().sizes());
    } else if (model().hasFactors()) {
      details.put("factors", String.valueOf(factors));
    }
    if (elasticNet != 0) {
      details.put("elastic net", String.valueOf(elasticNet));
    }
    if (classWeights != null) {
      details.put("class weights", classWeights);
    }
    details.putAll(table.details(seed));
    if (validationShare() != null) {
      details.put("validation", validation + ", seed " + seed);
    }
    if (reader.dateOrder != null) {
      details.put("date order", reader.dateOrder.optionName());
    }
    if (!reader.missingValues.isEmpty()) {
      details.put("missing values", String.join(",", reader.missingValues));
    }
    return details;
  }
}
