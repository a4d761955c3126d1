package dev.triptych.ml.classification;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.ml.Agreement;
import dev.triptych.ml.Frames;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.ml.classification.LinearSVCModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Beside MLlib's OWL-QN, which stalls at the kinks of the hinge: on 300 rows it ends 1e-7 to 1e-5
 * above our minimum, with coefficients 1e-3 to 1e-1 off. On many rows the kinks are small and both
 * come to the same coefficients; a tolerance below 1e-8 only makes MLlib take longer.
 */
class LinearSvcIT {
  private static final Dataset<Row> DATA = Frames.halves(30_000, 3);

  @Test
  @Tag("slow")
  void agreesWithMllib() {
    agree(true, true, true);
  }

  @Tag("extended")
  @ParameterizedTest
  @MethodSource("combinations")
  void everyCombinationAgreesWithMllib(
      boolean standardization, boolean weighted, boolean intercept) {
    agree(standardization, weighted, intercept);
  }

  private static void agree(boolean standardization, boolean weighted, boolean intercept) {
    var mllib =
        new org.apache.spark.ml.classification.LinearSVC()
            .setRegParam(1)
            .setStandardization(standardization)
            .setFitIntercept(intercept)
            .setTol(1e-9);
    var ours =
        new LinearSVC()
            .setRegParam(1)
            .setStandardization(standardization)
            .setFitIntercept(intercept)
            .setTol(1e-9);
    if (weighted) {
      mllib.setWeightCol("weight");
      ours.setWeightCol("weight");
    }
    LinearSVCModel theirModel = mllib.fit(DATA);
    LinearSVCModel ourModel = ours.fit(DATA);
    for (int j = 0; j < theirModel.numFeatures(); j++) {
      Agreement.assertAgree(ourModel.coefficients().apply(j), theirModel.coefficients().apply(j));
    }
    Agreement.assertAgree(ourModel.intercept(), theirModel.intercept());
    assertThat(last(ourModel))
        .as("objective, beside MLlib's")
        .isLessThanOrEqualTo(last(theirModel) * (1 + 1e-9));
  }

  static Stream<Arguments> combinations() {
    return IntStream.range(0, 8)
        .mapToObj(bits -> Arguments.of((bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0));
  }

  private static double last(LinearSVCModel model) {
    double[] history = model.summary().objectiveHistory();
    return history[history.length - 1];
  }
}
