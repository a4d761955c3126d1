package dev.triptych.spark.model;

import dev.triptych.core.Arguments;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.linear.Softmax;
import dev.triptych.core.family.mlp.MultilayerPerceptron;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.apache.spark.ml.classification.FMClassificationModel;
import org.apache.spark.ml.classification.LinearSVCModel;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.classification.MultilayerPerceptronClassificationModel;
import org.apache.spark.ml.linalg.DenseMatrix;
import org.apache.spark.ml.linalg.Matrix;
import org.apache.spark.ml.linalg.SparseMatrix;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.regression.FMRegressionModel;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionModel;
import org.apache.spark.ml.regression.LinearRegressionModel;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;

/**
 * MLlib's own models that score as ours do, so that plain Spark saves, loads and serves them. Their
 * constructors are closed to Scala code outside of Spark, not to the JVM.
 */
public final class MllibModels {
  private MllibModels() {}

  /** As {@link #of(String, Model, double[])}, under a name of its own. */
  public static Optional<org.apache.spark.ml.Model<?>> of(Model model, double[] weights) {
    return of(Identifiable.randomUID("triptych"), model, weights);
  }

  /**
   * MLlib's model of the same scores; empty where it has none, as for a user's own model. Ratings
   * need the numbers of users and items: see {@link #als}.
   *
   * @param uid MLlib's name for it
   * @param weights length numParameters
   */
  public static Optional<org.apache.spark.ml.Model<?>> of(
      String uid, Model model, double[] weights) {
    if (model instanceof LinearModel linear) {
      return Optional.of(linear(uid, linear, weights));
    }
    if (model instanceof Softmax softmax) {
      return Optional.of(logisticRegression(uid, softmax, weights, softmax.numClasses()));
    }
    if (model instanceof FactorizationMachine machine) {
      return Optional.of(MachineModels.of(uid, machine, weights));
    }
    if (model instanceof MultilayerPerceptron network) {
      return Optional.of(multilayerPerceptron(uid, network, weights));
    }
    return Optional.empty();
  }

  /**
   * Returns a linear model with dense coefficients, and other models unchanged. With sparse ones
   * MLlib takes time proportional to the model's size for each sparse row.
   */
  public static org.apache.spark.ml.Model<?> dense(org.apache.spark.ml.Model<?> model) {
    return withCoefficients(model, Matrix::toDenseRowMajor, Vector::toDense);
  }

  /**
   * Returns a linear model or a factorization machine over all features, given one over only these
   * ascending ones.
   */
  public static org.apache.spark.ml.Model<?> widened(
      org.apache.spark.ml.Model<?> model, int[] features, int numFeatures) {
    if (model instanceof FMClassificationModel || model instanceof FMRegressionModel) {
      return MachineModels.widened(model, features, numFeatures);
    }
    return withCoefficients(
        model,
        matrix -> {
          SparseMatrix rows = matrix.toSparseRowMajor();
          int[] columns = Arrays.stream(rows.rowIndices()).map(k -> features[k]).toArray();
          return new SparseMatrix(
                  rows.numRows(), numFeatures, rows.colPtrs(), columns, rows.values(), true)
              .compressed();
        },
        vector -> Vectors.sparse(numFeatures, features, vector.toArray()).compressed());
  }

  private static org.apache.spark.ml.Model<?> withCoefficients(
      org.apache.spark.ml.Model<?> model,
      UnaryOperator<Matrix> matrix,
      UnaryOperator<Vector> vector) {
    if (model instanceof LogisticRegressionModel m) {
      return new LogisticRegressionModel(
          m.uid(),
          matrix.apply(m.coefficientMatrix()),
          m.interceptVector(),
          m.numClasses(),
          m.coefficientMatrix().numRows() > 1);
    }
    if (model instanceof LinearSVCModel m) {
      return new LinearSVCModel(m.uid(), vector.apply(m.coefficients()), m.intercept());
    }
    if (model instanceof GeneralizedLinearRegressionModel m) {
      return m.copyValues(
          new GeneralizedLinearRegressionModel(
              m.uid(), vector.apply(m.coefficients()), m.intercept()),
          ParamMap.empty());
    }
    return model instanceof LinearRegressionModel m
        ? new LinearRegressionModel(m.uid(), vector.apply(m.coefficients()), m.intercept())
        : model;
  }

  /** By the loss; a linear classifier thresholds at 0, whichever hinge it was trained with. */
  private static org.apache.spark.ml.Model<?> linear(
      String uid, LinearModel model, double[] weights) {
    if (model.loss().name().equals("logistic")) {
      return logisticRegression(uid, model, weights, 2);
    }
    Vector coefficients = Vectors.dense(Arrays.copyOf(weights, model.numFeatures())).compressed();
    double intercept = model.hasIntercepts() ? weights[model.numFeatures()] : 0;
    return switch (model.loss().name()) {
      case "poisson" -> {
        GeneralizedLinearRegressionModel rates =
            new GeneralizedLinearRegressionModel(uid, coefficients, intercept);
        rates.set(rates.family(), "poisson");
        rates.set(rates.link(), "log");
        yield rates;
      }
      default ->
          model.labelKind() == LabelKind.BINARY
              ? new LinearSVCModel(uid, coefficients, intercept)
              : new LinearRegressionModel(uid, coefficients, intercept);
    };
  }

  /** MLlib's matrix has a row for each class, or one; by column, it is laid out as our weights. */
  private static LogisticRegressionModel logisticRegression(
      String uid, Model model, double[] weights, int numClasses) {
    int numRows = model.parametersPerFeature();
    int numCoefficients = model.numFeatureParameters();
    boolean multinomial = numRows > 1;
    return new LogisticRegressionModel(
        uid,
        new DenseMatrix(
                numRows, model.numFeatures(), Arrays.copyOf(weights, numCoefficients), !multinomial)
            .compressed(),
        model.hasIntercepts()
            ? Vectors.dense(Arrays.copyOfRange(weights, numCoefficients, weights.length))
            : Vectors.zeros(numRows),
        numClasses,
        multinomial);
  }

  /** MLlib keeps each layer's matrix, as ours, with its biases behind it. */
  private static MultilayerPerceptronClassificationModel multilayerPerceptron(
      String uid, MultilayerPerceptron model, double[] weights) {
    int[] layers = model.layers();
    double[] inOrder = new double[weights.length];
    int next = 0;
    for (int l = 1; l < layers.length; l++) {
      int size = layers[l - 1] * layers[l];
      System.arraycopy(weights, model.matrixAt(l), inOrder, next, size);
      System.arraycopy(weights, model.biasAt(l), inOrder, next + size, layers[l]);
      next += size + layers[l];
    }
    MultilayerPerceptronClassificationModel network =
        new MultilayerPerceptronClassificationModel(uid, Vectors.dense(inOrder));
    network.set(network.layers(), layers);
    return network;
  }

  /**
   * The same ratings as products, which is all that ALS knows: user (p_u, μ + b_u, 1) and item
   * (q_i, 1, b_i), of rank k + 2 where there are biases. A model without them has no mean. ALS
   * keeps single precision. Its columns are {@code user} and {@code item}.
   *
   * @param uid MLlib's name for it
   * @param users numbers of the users, in the order of the model
   * @param items the same of the items
   */
  public static ALSModel als(
      String uid,
      FactorizationMachine model,
      double[] weights,
      int[] users,
      int[] items,
      SparkSession spark) {
    Arguments.check(model.hasLinear() || model.offset() == 0, "a mean only beside biases");
    ALSModel als =
        new ALSModel(
            uid,
            model.numFactors() + (model.hasLinear() ? 2 : 0),
            factors(spark, model, weights, users, true),
            factors(spark, model, weights, items, false));
    als.set(als.userCol(), "user");
    als.set(als.itemCol(), "item");
    als.set(als.coldStartStrategy(), "nan");
    return als;
  }

  /** One row for each user, or for each item: these come behind the users. */
  private static Dataset<Row> factors(
      SparkSession spark,
      FactorizationMachine model,
      double[] weights,
      int[] numbers,
      boolean users) {
    int perFeature = model.parametersPerFeature();
    int first = users ? 0 : model.numFeatures() - numbers.length;
    List<Row> rows = new ArrayList<>();
    for (int k = 0; k < numbers.length; k++) {
      int at = (first + k) * perFeature;
      List<Float> factors = new ArrayList<>();
      for (int f = perFeature - model.numFactors(); f < perFeature; f++) {
        factors.add((float) weights[at + f]);
      }
      if (model.hasLinear()) {
        factors.add(users ? (float) (model.offset() + weights[at]) : 1);
        factors.add(users ? 1 : (float) weights[at]);
      }
      rows.add(RowFactory.create(numbers[k], factors));
    }
    return spark.createDataFrame(
        rows,
        new StructType()
            .add("id", DataTypes.IntegerType, false)
            .add("features", DataTypes.createArrayType(DataTypes.FloatType, false), false));
  }
}
