package dev.triptych.spark.evaluate;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.Model;
import java.util.function.DoubleBinaryOperator;

/** How good weights are on examples they were not trained on. */
@SuppressWarnings("ImmutableEnumChecker") // its functions have no state
public enum TestMetric {
  /** Share of examples whose score has the label's sign; a score of 0 counts as −1. */
  ACCURACY("accuracy", (score, label) -> score > 0 == label > 0 ? 1 : 0),
  /** Share of examples whose predicted class is the label. */
  CLASS_ACCURACY("accuracy", (score, label) -> score == label ? 1 : 0),
  /** √ of the mean squared difference between score and label. */
  RMSE("rmse", (score, label) -> (score - label) * (score - label)),
  /**
   * √ of the mean squared difference between the rate exp(score) and the count. If rows have
   * weights, these are exposures and the labels are counts per exposure.
   */
  COUNT_RMSE("rmse", (score, label) -> Math.pow(Math.exp(score) - label, 2));

  private final String fieldName;
  private final DoubleBinaryOperator ofRow;

  TestMetric(String fieldName, DoubleBinaryOperator ofRow) {
    this.fieldName = fieldName;
    this.ofRow = ofRow;
  }

  /** The metric for a kind of label. */
  public static TestMetric of(LabelKind labelKind) {
    return switch (labelKind) {
      case BINARY -> ACCURACY;
      case REAL -> RMSE;
      case COUNT -> COUNT_RMSE;
      case CLASS -> CLASS_ACCURACY;
    };
  }

  /** Name in {@code runs.json}. */
  public String fieldName() {
    return fieldName;
  }

  /** Summed over the rows of a block. */
  public double sum(Model model, ExampleBlock block, double[] weights) {
    double sum = 0;
    for (int r = 0; r < block.numRows(); r++) {
      double exposure = this == COUNT_RMSE ? block.weight(r) : 1;
      sum +=
          exposure * exposure * ofRow.applyAsDouble(model.score(block, r, weights), block.label(r));
    }
    return sum;
  }

  /** Returns the metric, given the {@link #sum} over all rows divided by their number. */
  public double ofMean(double mean) {
    return fieldName.equals("rmse") ? Math.sqrt(mean) : mean;
  }
}
