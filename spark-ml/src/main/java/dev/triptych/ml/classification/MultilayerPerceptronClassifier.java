package dev.triptych.ml.classification;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.family.mlp.MultilayerPerceptron;
import dev.triptych.core.model.Objective;
import dev.triptych.ml.DatasetRows;
import dev.triptych.ml.DatasetStatistics;
import dev.triptych.ml.EstimatorWriter;
import dev.triptych.ml.Fit;
import dev.triptych.ml.ModeParams;
import dev.triptych.ml.SharedRows;
import dev.triptych.ml.Solver;
import dev.triptych.ml.Trainable;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.apache.spark.ml.classification.MultilayerPerceptronClassificationModel;
import org.apache.spark.ml.classification.MultilayerPerceptronClassificationTrainingSummaryImpl;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.ml.util.MLWriter;
import org.apache.spark.sql.Dataset;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.Seq;

/**
 * A multilayer perceptron: MLlib's estimator with all its params, trained by Triptych. Sigmoid
 * layers, softmax at the end, the mean cross-entropy as objective, as in MLlib. With enough rows,
 * every mode trains on mini-batches until the loss on held-out rows stops falling, for at most
 * {@code maxIter} epochs. With {@code initialWeights}, and without hidden layers, MLlib itself
 * trains, in mode sync only.
 *
 * <p>{@code fit} returns MLlib's own model; {@link dev.triptych.ml.RunSummary} has the run behind
 * its summary.
 */
public class MultilayerPerceptronClassifier
    extends org.apache.spark.ml.classification.MultilayerPerceptronClassifier
    implements ModeParams<MultilayerPerceptronClassifier>,
        Trainable<MultilayerPerceptronClassificationModel> {
  private static final long serialVersionUID = 1L;

  private @Nullable MultilayerPerceptronClassificationModel initialModel;

  public MultilayerPerceptronClassifier() {
    this(Identifiable.randomUID("mlpc"));
  }

  public MultilayerPerceptronClassifier(String uid) {
    super(uid);
    ModeParams.setDefaults(this);
  }

  @Override
  public Seq<MultilayerPerceptronClassificationModel> fit(
      Dataset<?> dataset, Seq<ParamMap> paramMaps) {
    return SharedRows.fit(this, dataset, paramMaps);
  }

  @Override
  public MultilayerPerceptronClassificationModel train(Dataset<?> dataset) {
    return open(dataset).fit();
  }

  @Override
  public Fitting<MultilayerPerceptronClassificationModel> open(Dataset<?> dataset) {
    return new Fitting<>(
        DatasetRows.of(this, dataset, getLayers()[getLayers().length - 1]), this::solver);
  }

  private Solver<MultilayerPerceptronClassificationModel> solver(DatasetRows rows) {
    Dataset<?> dataset = rows.dataset();
    int[] layers = getLayers();
    Vector start = initialModel == null ? null : weightsOf(initialModel);
    Supplier<MultilayerPerceptronClassificationModel> mllib =
        () ->
            start == null
                ? super.train(dataset)
                : ((org.apache.spark.ml.classification.MultilayerPerceptronClassifier) mllib())
                    .setInitialWeights(start)
                    .train(dataset);
    if (isDefined(initialWeights()) || layers.length == 2) {
      requireModeSync("initialWeights and networks without hidden layers");
      return Solver.mllib(this, "initial weights, or no hidden layer", mllib);
    }

    DatasetStatistics statistics = rows.statistics();
    if (statistics.numFeatures() != layers[0]) {
      throw new IllegalArgumentException(
          "%s: layers begin with %d, the vectors have %d features"
              .formatted(uid(), layers[0], statistics.numFeatures()));
    }
    String constant = statistics.reasonToFallBack(false);
    if (constant != null) {
      return Solver.mllib(this, constant, mllib);
    }
    MultilayerPerceptron network = new MultilayerPerceptron(layers);
    double[] weights = start == null ? null : reordered(start, network);
    return Fit.nonlinear(rows, new Objective(network, 0), weights, null, start != null)
        .map(this::withSummary);
  }

  private MultilayerPerceptronClassificationModel withSummary(Fit fit) {
    return ClassifierSummary.added(
        (MultilayerPerceptronClassificationModel) fit.mllibModel(),
        fit,
        (predictions, score, prediction, label, weight, history) ->
            new MultilayerPerceptronClassificationTrainingSummaryImpl(
                predictions, prediction, label, weight, history));
  }

  /** Returns the weights of an initial model that suits the params, in MLlib's order. */
  private Vector weightsOf(MultilayerPerceptronClassificationModel model) {
    require(
        Arrays.equals(getLayers(), model.getLayers()),
        "%s: expected an initial model with the layers %s, got %s; use its layers, or fit without it",
        uid(),
        Arrays.toString(getLayers()),
        Arrays.toString(model.getLayers()));
    require(
        !isDefined(initialWeights()),
        "%s: expected initialWeights or an initial model, got both; clear initialWeights",
        uid());
    return model.weights();
  }

  /** MLlib keeps each layer's biases behind its matrix, and the network all biases at the end. */
  private static double[] reordered(Vector mllib, MultilayerPerceptron network) {
    int[] layers = network.layers();
    double[] given = mllib.toArray();
    double[] weights = new double[given.length];
    int next = 0;
    for (int l = 1; l < layers.length; l++) {
      int size = layers[l - 1] * layers[l];
      System.arraycopy(given, next, weights, network.matrixAt(l), size);
      System.arraycopy(given, next + size, weights, network.biasAt(l), layers[l]);
      next += size + layers[l];
    }
    return weights;
  }

  /** Starts from a model with the same layers instead of from random weights. */
  public MultilayerPerceptronClassifier setInitialModel(
      MultilayerPerceptronClassificationModel model) {
    initialModel = model;
    return this;
  }

  @Override
  public List<String> unusedParams() {
    return List.of("solver", "blockSize");
  }

  @Override
  public MultilayerPerceptronClassifier copy(ParamMap extra) {
    MultilayerPerceptronClassifier copy = defaultCopy(extra);
    copy.initialModel = initialModel;
    return copy;
  }

  @Override
  public int width() {
    return getLayers()[1];
  }

  @Override
  public MLWriter write() {
    return new EstimatorWriter(this);
  }

  /** Reads what {@code save} has written. */
  public static MultilayerPerceptronClassifier load(String path) {
    return (MultilayerPerceptronClassifier) read().load(path);
  }

  @Override
  public MultilayerPerceptronClassifier setBlockSize(int value) {
    return (MultilayerPerceptronClassifier) super.setBlockSize(value);
  }

  @Override
  public MultilayerPerceptronClassifier setFeaturesCol(String value) {
    return (MultilayerPerceptronClassifier) super.setFeaturesCol(value);
  }

  @Override
  public MultilayerPerceptronClassifier setInitialWeights(Vector value) {
    return (MultilayerPerceptronClassifier) super.setInitialWeights(value);
  }

  @Override
  public MultilayerPerceptronClassifier setLabelCol(String value) {
    return (MultilayerPerceptronClassifier) super.setLabelCol(value);
  }

  @Override
  public MultilayerPerceptronClassifier setLayers(int[] value) {
    return (MultilayerPerceptronClassifier) super.setLayers(value);
  }

  @Override
  public MultilayerPerceptronClassifier setMaxIter(int value) {
    return (MultilayerPerceptronClassifier) super.setMaxIter(value);
  }

  @Override
  public MultilayerPerceptronClassifier setPredictionCol(String value) {
    return (MultilayerPerceptronClassifier) super.setPredictionCol(value);
  }

  @Override
  public MultilayerPerceptronClassifier setProbabilityCol(String value) {
    return (MultilayerPerceptronClassifier) super.setProbabilityCol(value);
  }

  @Override
  public MultilayerPerceptronClassifier setRawPredictionCol(String value) {
    return (MultilayerPerceptronClassifier) super.setRawPredictionCol(value);
  }

  @Override
  public MultilayerPerceptronClassifier setSeed(long value) {
    return (MultilayerPerceptronClassifier) super.setSeed(value);
  }

  @Override
  public MultilayerPerceptronClassifier setSolver(String value) {
    return (MultilayerPerceptronClassifier) super.setSolver(value);
  }

  @Override
  public MultilayerPerceptronClassifier setStepSize(double value) {
    return (MultilayerPerceptronClassifier) super.setStepSize(value);
  }

  @Override
  public MultilayerPerceptronClassifier setThresholds(double[] value) {
    return (MultilayerPerceptronClassifier) super.setThresholds(value);
  }

  @Override
  public MultilayerPerceptronClassifier setTol(double value) {
    return (MultilayerPerceptronClassifier) super.setTol(value);
  }
}
