package dev.triptych.ml.tuning;

import static org.apache.spark.ml.functions.array_to_vector;
import static org.apache.spark.sql.functions.array;
import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.when;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.PredictionModel;
import org.apache.spark.ml.classification.ClassificationModel;
import org.apache.spark.ml.classification.ProbabilisticClassificationModel;
import org.apache.spark.ml.evaluation.BinaryClassificationEvaluator;
import org.apache.spark.ml.evaluation.Evaluator;
import org.apache.spark.ml.evaluation.MulticlassClassificationEvaluator;
import org.apache.spark.ml.evaluation.RegressionEvaluator;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.VectorUDT;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.param.shared.HasLabelCol;
import org.apache.spark.ml.param.shared.HasPredictionCol;
import org.apache.spark.ml.param.shared.HasWeightCol;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionModel;
import org.apache.spark.ml.util.DatasetUtils$;
import org.apache.spark.ml.util.SchemaUtils;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.NumericType;
import org.apache.spark.sql.types.StructType;
import org.jspecify.annotations.Nullable;

/** The equivalent of {@code evaluator.evaluate(model.transform(rows))} for MLlib's own classes. */
record Scoring(Columns columns, Scorer scorer, Metric metric) {
  private static final Set<String> PREDICTOR_PACKAGES =
      Set.of("org.apache.spark.ml.classification", "org.apache.spark.ml.regression");

  /**
   * The columns that scoring reads.
   *
   * @param weightCol empty if rows have no weights
   * @param inputCols the features, the user and the item, or the model's output
   */
  record Columns(String labelCol, String weightCol, List<String> inputCols)
      implements Serializable {
    private static final VectorUDT VECTOR = new VectorUDT();

    Dataset<Row> select(Dataset<Row> rows) {
      List<Column> selected = new ArrayList<>();
      selected.add(col(labelCol).cast("double"));
      selected.add(DatasetUtils$.MODULE$.checkNonNegativeWeights(scala.Option.apply(weightCol)));
      for (String name : inputCols) {
        selected.add(inputCols.size() == 1 ? vector(rows, name) : RatingScorer.id(rows, name));
      }
      return rows.select(selected.toArray(Column[]::new));
    }

    private static Column vector(Dataset<Row> rows, String name) {
      Column column = col(name);
      return isNumeric(rows.schema(), name)
          ? when(column.isNotNull(), array_to_vector(array(column.cast("double"))))
          : column;
    }

    double label(InternalRow row) {
      requireValue(row, 0, labelCol);
      return row.getDouble(0);
    }

    double weight(InternalRow row) {
      return row.getDouble(1);
    }

    Vector input(InternalRow row) {
      requireValue(row, 2, inputCols.get(0));
      return inputCols.size() == 1
          ? VECTOR.deserialize(row.getStruct(2, 4))
          : Vectors.dense(new double[] {row.getInt(2), row.getInt(3)});
    }

    private static void requireValue(InternalRow row, int field, String name) {
      if (row.isNullAt(field)) {
        throw new IllegalArgumentException(
            "column %s: expected a value in every validation row, got null; drop such rows"
                .formatted(name));
      }
    }
  }

  /** Returns the scoring of rows that the model has not transformed, or null if it has to. */
  static @Nullable Scoring of(Model<?> model, Evaluator evaluator, Dataset<Row> validation) {
    if (metric(evaluator, validation.schema()) == null) {
      return null;
    } else if (model instanceof PredictionModel<?, ?> predictor && isPlain(predictor)) {
      Scoring reading = ofOutputs(evaluator, model.transformSchema(validation.schema()));
      Output output = output(predictor, outputCol(evaluator));
      if (reading == null || output == null) {
        return null;
      }
      Scorer read = reading.scorer;
      return reading.with(
          List.of(predictor.getFeaturesCol()),
          (features, label) -> read.score(output.of(features), label));
    } else if (model instanceof ALSModel als
        && als.getClass() == ALSModel.class
        && evaluator instanceof RegressionEvaluator
        && outputCol(evaluator).equals(als.getPredictionCol())) {
      Scoring reading = ofOutputs(evaluator, model.transformSchema(validation.schema()));
      Scorer scorer = RatingScorer.collect(als);
      return reading == null || scorer == null
          ? null
          : reading.with(List.of(als.getUserCol(), als.getItemCol()), scorer);
    }
    return null;
  }

  private Scoring with(List<String> inputCols, Scorer other) {
    return new Scoring(new Columns(columns.labelCol, columns.weightCol, inputCols), other, metric);
  }

  /** Returns null if only the evaluator can compute the metric, or report what is wrong. */
  static @Nullable Scoring ofOutputs(Evaluator evaluator, StructType schema) {
    Metric metric = metric(evaluator, schema);
    if (metric == null) {
      return null;
    }
    String column = outputCol(evaluator);
    boolean isVector = type(schema, column) instanceof VectorUDT;
    Scorer scorer = isNumeric(schema, column) ? (output, label) -> output.apply(0) : null;
    if (evaluator instanceof BinaryClassificationEvaluator && isVector) {
      scorer = (output, label) -> output.apply(1);
    } else if (isLogLoss(evaluator)) {
      double eps = ((MulticlassClassificationEvaluator) evaluator).getEps();
      scorer = isVector ? (output, label) -> logLoss(output, label, eps) : null;
    }
    return scorer == null ? null : new Scoring(columns(evaluator, List.of(column)), scorer, metric);
  }

  /** Returns the column of the model's output that one of MLlib's three evaluators reads. */
  private static String outputCol(Evaluator evaluator) {
    if (evaluator instanceof BinaryClassificationEvaluator binary) {
      return binary.getRawPredictionCol();
    }
    return isLogLoss(evaluator)
        ? ((MulticlassClassificationEvaluator) evaluator).getProbabilityCol()
        : ((HasPredictionCol) evaluator).getPredictionCol();
  }

  private static boolean isLogLoss(Evaluator evaluator) {
    return evaluator instanceof MulticlassClassificationEvaluator multiclass
        && multiclass.getMetricName().equals("logLoss");
  }

  private static Columns columns(Evaluator evaluator, List<String> inputCols) {
    HasWeightCol weighted = (HasWeightCol) evaluator;
    String weightCol = weighted.isSet(weighted.weightCol()) ? weighted.getWeightCol() : "";
    return new Columns(((HasLabelCol) evaluator).getLabelCol(), weightCol, inputCols);
  }

  /** Returns null for another evaluator, or if its labels or weights are not numbers. */
  private static @Nullable Metric metric(Evaluator evaluator, StructType schema) {
    Metric metric = Metric.of(evaluator);
    if (metric == null) {
      return null;
    }
    Columns columns = columns(evaluator, List.of());
    boolean hasWeights = columns.weightCol.isEmpty() || isNumeric(schema, columns.weightCol);
    return hasWeights && isNumeric(schema, columns.labelCol) ? metric : null;
  }

  static boolean isNumeric(StructType schema, String name) {
    return type(schema, name) instanceof NumericType;
  }

  /** Finds a column as the evaluators do, also a nested one or one in another case. */
  private static @Nullable DataType type(StructType schema, String name) {
    try {
      return SchemaUtils.getSchemaFieldType(schema, name);
    } catch (RuntimeException missing) {
      return null;
    }
  }

  /** Returns true if the model's predictions depend on the feature vector alone. */
  private static boolean isPlain(PredictionModel<?, ?> model) {
    return PREDICTOR_PACKAGES.contains(model.getClass().getPackageName())
        && !(model instanceof GeneralizedLinearRegressionModel glm && glm.isSet(glm.offsetCol()));
  }

  /** Returns what {@code transform} writes to a column, or null if that is not known. */
  @SuppressWarnings("unchecked") // All of MLlib's predictors take vectors.
  private static @Nullable Output output(PredictionModel<?, ?> any, String column) {
    var model = (PredictionModel<Vector, ?>) any;
    boolean isPrediction = column.equals(model.getPredictionCol());
    if (!(model instanceof ClassificationModel<Vector, ?> classifier)) {
      return isPrediction ? features -> Vectors.dense(model.predict(features)) : null;
    } else if (column.equals(classifier.getRawPredictionCol())) {
      return classifier::predictRaw;
    } else if (classifier instanceof ProbabilisticClassificationModel<Vector, ?> probabilistic
        && column.equals(probabilistic.getProbabilityCol())) {
      return probabilistic::predictProbability;
    }
    // Without raw predictions, transform can round differently at the threshold, as predict does.
    return isPrediction && !classifier.getRawPredictionCol().isEmpty()
        ? features -> Vectors.dense(classifier.raw2prediction(classifier.predictRaw(features)))
        : null;
  }

  /** Computes one output column from the features; a number becomes a vector of size 1. */
  @FunctionalInterface
  private interface Output extends Serializable {
    Vector of(Vector features);
  }

  /** A class that the training rows lacked has the probability 0. */
  private static double logLoss(Vector probabilities, double label, double eps) {
    if (label != Math.rint(label) || label < 0) {
      throw new IllegalArgumentException("logLoss: expected class indices as labels, got " + label);
    }
    double p = label < probabilities.size() ? probabilities.apply((int) label) : 0;
    return p > 1 - eps ? -Math.log1p(-eps) : -Math.log(Math.max(p, eps));
  }

  /** Computes the number that an evaluator would read from a model's output for one row. */
  @FunctionalInterface
  interface Scorer extends Serializable {
    /** The input is a feature vector, a user and an item, or the model's output. */
    double score(Vector input, double label);

    /**
     * Returns true if a score of NaN marks a row that the model cannot score, which is left out.
     */
    default boolean dropsNaN() {
      return false;
    }
  }
}
