package dev.triptych.spark.data;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.data.LabelRule;
import dev.triptych.core.loss.Loss.LabelKind;
import org.jspecify.annotations.Nullable;

/**
 * How files become blocks.
 *
 * @param numWorkers N ≥ 1 blocks
 * @param distribution how examples are dealt to the workers
 * @param seed of the shuffle
 * @param numFeatures d; null when the data shows it
 * @param scale of the features
 * @param labels which labels the loss takes
 * @param labelColumn name of the label's column in CSV and Parquet; null for the one called {@code
 *     label}, else (CSV) the first
 */
public record LoadOptions(
    int numWorkers,
    DataDistribution distribution,
    long seed,
    @Nullable Integer numFeatures,
    Scale scale,
    LabelRule labels,
    @Nullable String labelColumn) {
  public LoadOptions {
    check(numWorkers >= 1, "workers must be at least 1, got %s", numWorkers);
    if (numFeatures != null && numFeatures < 1) {
      throw new IllegalArgumentException("features must be at least 1, got " + numFeatures);
    }
  }

  /** Shuffled, not scaled, features as the data shows them. */
  public static LoadOptions of(int numWorkers, long seed, LabelKind labelKind) {
    return new LoadOptions(
        numWorkers, DataDistribution.IID, seed, null, Scale.NONE, LabelRule.of(labelKind), null);
  }

  boolean isIid() {
    return distribution.kind() == DataDistribution.Kind.IID;
  }

  public LoadOptions withWorkers(int count) {
    return new LoadOptions(count, distribution, seed, numFeatures, scale, labels, labelColumn);
  }

  public LoadOptions withDistribution(DataDistribution newDistribution) {
    return new LoadOptions(
        numWorkers, newDistribution, seed, numFeatures, scale, labels, labelColumn);
  }

  public LoadOptions withNumFeatures(@Nullable Integer newNumFeatures) {
    return new LoadOptions(
        numWorkers, distribution, seed, newNumFeatures, scale, labels, labelColumn);
  }

  public LoadOptions withScale(Scale newScale) {
    return new LoadOptions(
        numWorkers, distribution, seed, numFeatures, newScale, labels, labelColumn);
  }

  public LoadOptions withLabels(LabelRule newLabels) {
    return new LoadOptions(
        numWorkers, distribution, seed, numFeatures, scale, newLabels, labelColumn);
  }

  public LoadOptions withLabelColumn(@Nullable String newLabelColumn) {
    return new LoadOptions(
        numWorkers, distribution, seed, numFeatures, scale, labels, newLabelColumn);
  }
}
