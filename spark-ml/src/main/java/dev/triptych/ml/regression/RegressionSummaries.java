package dev.triptych.ml.regression;

import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.ml.training.Residuals;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.Map;
import org.apache.commons.lang3.ArrayUtils;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.apache.spark.ml.regression.GeneralizedLinearRegression.Tweedie;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionSummary;
import org.apache.spark.ml.regression.LinearRegressionModel;
import org.apache.spark.ml.regression.LinearRegressionTrainingSummary;
import org.apache.spark.mllib.evaluation.RegressionMetrics;
import org.apache.spark.sql.Dataset;
import org.objenesis.ObjenesisStd;

/**
 * Builds MLlib's training summary of a linear regression from sums collected during the fit. Its
 * constructor would compute them by reading the dataset again, which may have changed by then, so
 * the fields are set by reflection. They differ between Spark 4.0 and 4.1. Also corrects the
 * summaries that MLlib constructs.
 */
final class RegressionSummaries {
  private static final String INCOMPATIBLE =
      "this version of Spark has an incompatible training summary";

  private RegressionSummaries() {}

  /**
   * Runs no Spark job.
   *
   * @param model has the estimator's params and a prediction column
   * @param labels the statistics of the training labels
   * @param inverseDiagonal of the normal equations, for standard errors; a single 0 for none
   */
  static LinearRegressionTrainingSummary of(
      LinearRegressionModel model,
      Dataset<?> dataset,
      FeatureStatistics labels,
      Residuals residuals,
      double[] objectiveHistory,
      double[] inverseDiagonal) {
    long numRows = labels.numRows();
    int numIntercepts = model.getFitIntercept() ? 1 : 0;
    long degreesOfFreedom = numRows - model.numFeatures() - numIntercepts;

    Map<String, Object> fields = new HashMap<>();
    fields.put("predictions", model.transform(dataset));
    fields.put("predictionCol", model.getPredictionCol());
    fields.put("labelCol", model.getLabelCol());
    fields.put("featuresCol", model.getFeaturesCol());
    fields.put("weightCol", model.isDefined(model.weightCol()) ? model.getWeightCol() : "");
    fields.put("privateModel", model);
    fields.put("numFeatures", model.numFeatures());
    fields.put("fitIntercept", model.getFitIntercept());
    double[] coefficients = model.coefficients().toArray();
    fields.put(
        "coefficientArray",
        model.getFitIntercept() ? ArrayUtils.add(coefficients, model.intercept()) : coefficients);
    fields.put("diagInvAtWA", inverseDiagonal);
    fields.put("objectiveHistory", objectiveHistory);
    fields.put("totalIterations", objectiveHistory.length - 1);
    fields.put("metrics", new RowCount(numRows));
    fields.put("explainedVariance", residuals.explainedVariance());
    fields.put("meanAbsoluteError", residuals.meanAbsoluteError());
    fields.put("meanSquaredError", residuals.meanSquaredError());
    fields.put("rootMeanSquaredError", Math.sqrt(residuals.meanSquaredError()));
    fields.put("r2", Double.NaN);
    fields.put("r2adj", Double.NaN);
    fields.put("degreesOfFreedom", degreesOfFreedom);
    LinearRegressionTrainingSummary summary = withFields(fields);
    summary.numInstances(); // A lazy value, whose source is lost in serialization.
    setR2(summary, labels, model.getFitIntercept());
    return summary;
  }

  /** Sets the weighted R² and its adjusted form. MLlib's depend on the unit of the weights. */
  static void setR2(
      LinearRegressionTrainingSummary summary, FeatureStatistics labels, boolean hasIntercept) {
    double unexplained =
        summary.meanSquaredError() / (hasIntercept ? labels.variance(0) : labels.meanSquaredNorm());
    double freedom = (double) (labels.numRows() - (hasIntercept ? 1 : 0));
    write(summary, "r2", 1 - unexplained);
    write(summary, "r2adj", 1 - unexplained * freedom / (double) summary.degreesOfFreedom());
  }

  /** Overwrites a private field of one of MLlib's summaries. */
  private static void write(Object summary, String field, Object value) {
    try {
      FieldUtils.writeField(summary, field, value, true);
    } catch (IllegalAccessException | IllegalArgumentException e) {
      throw new IllegalStateException(INCOMPATIBLE, e);
    }
  }

  private static LinearRegressionTrainingSummary withFields(Map<String, Object> values) {
    LinearRegressionTrainingSummary summary =
        new ObjenesisStd(false).newInstance(LinearRegressionTrainingSummary.class);
    for (Field field : FieldUtils.getAllFieldsList(summary.getClass())) {
      // The other instance fields hold lazy values.
      if (Modifier.isFinal(field.getModifiers()) && !Modifier.isStatic(field.getModifiers())) {
        try {
          if (!values.containsKey(field.getName())) {
            throw new NoSuchFieldException(field.getName());
          }
          FieldUtils.writeField(field, summary, values.get(field.getName()), true);
        } catch (ReflectiveOperationException | IllegalArgumentException e) {
          throw new IllegalStateException(INCOMPATIBLE, e);
        }
      }
    }
    return summary;
  }

  /** A constructed summary asks its metrics only for the number of rows. */
  private static final class RowCount extends RegressionMetrics {
    private final long numRows;

    RowCount(long numRows) {
      super(null, false);
      this.numRows = numRows;
    }

    @Override
    public long count() {
      return numRows;
    }
  }

  /** Corrects a summary's Tweedie deviances, in which MLlib raises labels below 0.1 to 0.1. */
  static void correct(GeneralizedLinearRegressionSummary summary) {
    if (summary.family() instanceof Tweedie family && family.name().equals("tweedie")) {
      write(summary, "family", new ExactTweedie(family.variancePower()));
    }
  }

  private static final class ExactTweedie extends Tweedie {
    private static final long serialVersionUID = 1L;

    ExactTweedie(double variancePower) {
      super(variancePower);
    }

    @Override
    public double deviance(double label, double mean, double weight) {
      return 2 * weight * new TweedieDeviance(variancePower(), 0).loss(label, mean);
    }
  }
}
