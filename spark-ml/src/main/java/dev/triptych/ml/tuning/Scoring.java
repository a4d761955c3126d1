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
    Metric metric = Metric.of(evaluator);
    StructType schema = validation.schema();
    if (metric == null || !hasLabels(schema, evaluator)) {
      return null;
    }
    List<String> inputCols;
    Scorer scorer;
    if (model instanceof PredictionModel<?, ?> predictor && isPlain(predictor)) {
      model.transformSchema(schema);
      inputCols = List.of(predictor.getFeaturesCol());
      scorer = scorer(predictor, evaluator);
    } else if (model instanceof ALSModel als
        && als.getClass() == ALSModel.class
        && evaluator instanceof RegressionEvaluator regression
        && regression.getPredictionCol().equals(als.getPredictionCol())) {
      model.transformSchema(schema);
      inputCols = List.of(als.getUserCol(), als.getItemCol());
      scorer = RatingScorer.collect(als);
    } else {
      return null;
    }
    return scorer == null ? null : new Scoring(columns(evaluator, inputCols), scorer, metric);
  }

  /** Returns null if only the evaluator can compute the metric, or report what is wrong. */
  static @Nullable Scoring ofPredictions(Evaluator evaluator, Dataset<Row> predictions) {
    Metric metric = Metric.of(evaluator);
    StructType schema = predictions.schema();
    if (metric == null || !hasLabels(schema, evaluator)) {
      return null;
    }
    String column;
    Scorer scorer;
    if (evaluator instanceof BinaryClassificationEvaluator binary) {
      column = binary.getRawPredictionCol();
      int positive = isNumeric(schema, column) ? 0 : 1;
      scorer =
          isNumeric(schema, column) || isVector(schema, column)
              ? (output, label) -> output.apply(positive)
              : null;
    } else if (evaluator instanceof MulticlassClassificationEvaluator multiclass
        && multiclass.getMetricName().equals("logLoss")) {
      column = multiclass.getProbabilityCol();
      double eps = multiclass.getEps();
      scorer = isVector(schema, column) ? (output, label) -> logLoss(output, label, eps) : null;
    } else {
      column = ((HasPredictionCol) evaluator).getPredictionCol();
      scorer = isNumeric(schema, column) ? (output, label) -> output.apply(0) : null;
    }
    return scorer == null ? null : new Scoring(columns(evaluator, List.of(column)), scorer, metric);
  }

  private static Columns columns(Evaluator evaluator, List<String> inputCols) {
    HasWeightCol weighted = (HasWeightCol) evaluator;
    String weightCol = weighted.isSet(weighted.weightCol()) ? weighted.getWeightCol() : "";
    return new Columns(((HasLabelCol) evaluator).getLabelCol(), weightCol, inputCols);
  }

  private static boolean hasLabels(StructType schema, Evaluator evaluator) {
    Columns columns = columns(evaluator, List.of());
    return isNumeric(schema, columns.labelCol)
        && (columns.weightCol.isEmpty() || isNumeric(schema, columns.weightCol));
  }

  static boolean isNumeric(StructType schema, String name) {
    return type(schema, name) instanceof NumericType;
  }

  private static boolean isVector(StructType schema, String name) {
    return type(schema, name) instanceof VectorUDT;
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

  @SuppressWarnings("unchecked") // All of MLlib's predictors take vectors.
  private static @Nullable Scorer scorer(PredictionModel<?, ?> any, Evaluator evaluator) {
    var model = (PredictionModel<Vector, ?>) any;
    if (evaluator instanceof RegressionEvaluator regression) {
      return prediction(model, regression.getPredictionCol());
    } else if (evaluator instanceof BinaryClassificationEvaluator binary) {
      return positiveScore(model, binary.getRawPredictionCol());
    }
    MulticlassClassificationEvaluator multiclass = (MulticlassClassificationEvaluator) evaluator;
    Scorer prediction = prediction(model, multiclass.getPredictionCol());
    if (prediction == null || !multiclass.getMetricName().equals("logLoss")) {
      return prediction;
    }
    double eps = multiclass.getEps();
    return model instanceof ProbabilisticClassificationModel<Vector, ?> classifier
            && writes(classifier.getProbabilityCol(), multiclass.getProbabilityCol())
        ? (features, label) -> logLoss(classifier.predictProbability(features), label, eps)
        : null;
  }

  /** An empty name turns an output column off. */
  private static boolean writes(String outputCol, String column) {
    return !column.isEmpty() && column.equals(outputCol);
  }

  private static @Nullable Scorer prediction(PredictionModel<Vector, ?> model, String column) {
    if (!writes(model.getPredictionCol(), column)) {
      return null;
    } else if (model instanceof ClassificationModel<Vector, ?> classifier) {
      // This is what transform computes; predict can round differently at the threshold.
      return classifier.getRawPredictionCol().isEmpty()
          ? null
          : (features, label) -> classifier.raw2prediction(classifier.predictRaw(features));
    }
    return (features, label) -> model.predict(features);
  }

  private static @Nullable Scorer positiveScore(PredictionModel<Vector, ?> model, String column) {
    if (model instanceof ClassificationModel<Vector, ?> classifier
        && classifier.numClasses() == 2) {
      if (writes(classifier.getRawPredictionCol(), column)) {
        return (features, label) -> classifier.predictRaw(features).apply(1);
      } else if (classifier instanceof ProbabilisticClassificationModel<Vector, ?> probabilistic
          && writes(probabilistic.getProbabilityCol(), column)) {
        return (features, label) -> probabilistic.predictProbability(features).apply(1);
      }
    }
    return prediction(model, column);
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
