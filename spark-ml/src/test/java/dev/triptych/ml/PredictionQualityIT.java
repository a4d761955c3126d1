package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.metrics.FitQuality.FoldedLoss;
import dev.triptych.testing.SparkSessions;
import org.apache.spark.ml.classification.LogisticRegression;
import org.apache.spark.ml.evaluation.MulticlassClassificationEvaluator;
import org.apache.spark.ml.feature.VectorAssembler;
import org.apache.spark.ml.regression.GeneralizedLinearRegression;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PredictionQualityIT {
  private static Dataset<Row> rows() {
    return new VectorAssembler()
        .setInputCols(new String[] {"a"})
        .setOutputCol("features")
        .transform(
            SparkSessions.local()
                .range(0, 200, 1, 2)
                .selectExpr(
                    "sin(id) AS a", "double(a + sin(11 * id) > 0) AS label", "1 + 4 * label AS w"));
  }

  @Test
  void theLogLossIsWeightedAsByMllibsEvaluator() {
    LogisticRegression estimator = new LogisticRegression().setWeightCol("w").setMaxIter(2);
    var model = estimator.fit(rows());
    double expected =
        new MulticlassClassificationEvaluator()
            .setMetricName("logLoss")
            .setWeightCol("w")
            .evaluate(model.transform(rows()));

    FitQuality quality = PredictionQuality.of(estimator, model, rows());

    assertThat(quality.value()).isCloseTo(expected, within(1e-12));
    assertThat(quality.folds()).hasSize(FoldedLoss.NUM_FOLDS);
  }

  @Test
  void theDevianceIsThatOfMllibsSummary() {
    GeneralizedLinearRegression estimator =
        new GeneralizedLinearRegression().setFamily("poisson").setMaxIter(2);
    var model = estimator.fit(rows());
    double expected = model.summary().deviance() / 200;

    assertThat(PredictionQuality.of(estimator, model, rows()).value())
        .isCloseTo(expected, within(1e-12));
  }
}
