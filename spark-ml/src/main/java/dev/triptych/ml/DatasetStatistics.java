package dev.triptych.ml;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import java.util.Arrays;
import org.apache.spark.ml.util.DatasetUtils$;
import org.apache.spark.ml.util.MetadataUtils$;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.types.StructField;
import org.jspecify.annotations.Nullable;
import scala.Option;
import scala.Predef;

/**
 * What a data set shows before training, of the rows whose weight is not 0.
 *
 * @param numFeatures d
 * @param features of the columns in which the rows are kept, see {@link DatasetRows#columns}; of
 *     none if they are {@linkplain DatasetRows#ofLinear sharded}
 * @param labels of the labels, as the values of one feature
 * @param classWeights Σ of the weights of each class k = 0, 1, …, up to the largest one that
 *     occurs; empty where labels are numbers
 */
@SuppressWarnings("ArrayRecordComponent")
public record DatasetStatistics(
    int numFeatures, FeatureStatistics features, FeatureStatistics labels, double[] classWeights) {

  /** d, by the column's metadata, else by its first row, which takes a Spark job. */
  public static int numFeatures(Dataset<?> dataset, String featuresCol) {
    return DatasetUtils$.MODULE$.getNumFeatures(dataset, featuresCol);
  }

  /** Returns the statistics with further rows, without changing the class weights. */
  public DatasetStatistics plus(ExampleBlock more) {
    FeatureStatistics allFeatures = new FeatureStatistics(features.numFeatures()).merge(features);
    allFeatures.add(more);
    FeatureStatistics allLabels = new FeatureStatistics(1).merge(labels);
    allLabels.addLabels(more);
    return new DatasetStatistics(numFeatures, allFeatures, allLabels, classWeights);
  }

  /** n. */
  public long numRows() {
    return labels.numRows();
  }

  /** Weighted mean of the labels. */
  public double labelMean() {
    return labels.mean(0);
  }

  /** Their weighted, unbiased standard deviation. */
  public double labelDeviation() {
    return labels.standardDeviation(0);
  }

  /**
   * K: as the column's metadata says, else as many as the labels show.
   *
   * @throws IllegalArgumentException if the metadata says fewer, in MLlib's words
   */
  public int numClasses(StructField labelField) {
    Option<Object> declared = MetadataUtils$.MODULE$.getNumClasses(labelField);
    int numClasses = declared.isDefined() ? (int) declared.get() : classWeights.length;
    Predef.require(
        numClasses >= classWeights.length,
        () ->
            "Specified number of classes %d was less than the number of unique labels %d."
                .formatted(numClasses, classWeights.length));
    return numClasses;
  }

  /** Whether there is nothing to learn but intercepts, which MLlib's own estimators do. */
  public boolean hasOnlyConstantFeatures() {
    return features.numFeatures() > 0
        && Arrays.stream(factors(false)).allMatch(factor -> factor == 0);
  }

  /**
   * What MLlib's linear estimators multiply the features with before training: features are not
   * centered, and constant ones take no part.
   *
   * @param standardization whether the others are divided by their standard deviations
   * @return by column
   */
  public double[] factors(boolean standardization) {
    double[] factors = new double[features.numFeatures()];
    for (int j = 0; j < factors.length; j++) {
      double deviation = features.standardDeviation(j);
      factors[j] = deviation == 0 ? 0 : standardization ? 1 / deviation : 1;
    }
    return factors;
  }

  /** Returns why there is nothing to learn, or null. MLlib has special results for such data. */
  public @Nullable String reasonToFallBack(boolean needsLabelVariance) {
    if (hasOnlyConstantFeatures()) {
      return "all features are constant";
    }
    return needsLabelVariance && labelDeviation() == 0 ? "the label is constant" : null;
  }
}
