package dev.triptych.core.metrics;

import dev.triptych.core.loss.Loss.LabelKind;

/** The measures of a model's quality, in the order in which they are printed. */
public enum Metric {
  ACCURACY("accuracy", "accuracy"),
  LOG_LOSS("logLoss", "log loss"),
  AUC("areaUnderROC", "AUC"),
  RMSE("rmse", "rmse"),
  R2("r2", "R2"),
  /** The mean Poisson deviance. */
  DEVIANCE("deviance", "deviance"),
  PRECISION("precisionAt10", "precision@10"),
  RECALL("recallAt10", "recall@10"),
  NDCG("ndcgAt10", "NDCG@10");

  /** The name in {@code runs.json}, which is MLlib's where it has one. */
  public final String fieldName;

  public final String label;

  Metric(String fieldName, String label) {
    this.fieldName = fieldName;
    this.label = label;
  }

  /** Returns the metric that accompanies the validation loss. */
  public static Metric usualFor(LabelKind labels) {
    return switch (labels) {
      case BINARY -> AUC;
      case CLASS -> ACCURACY;
      case REAL -> RMSE;
      case COUNT -> DEVIANCE;
    };
  }

  /** Returns true if {@code value} is strictly better than {@code other}. */
  public boolean isBetter(double value, double other) {
    return (this == ACCURACY || this == AUC || this == R2 || isRanking())
        ? value > other
        : value < other;
  }

  /** Returns true if the baseline is the list of the most popular items, and not a constant. */
  public boolean isRanking() {
    return this == PRECISION || this == RECALL || this == NDCG;
  }

  /** Names the baseline. */
  public String baseline() {
    return isRanking() ? "most popular" : "constant";
  }
}
