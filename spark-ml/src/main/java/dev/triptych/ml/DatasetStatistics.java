package dev.triptych.ml;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import java.io.Serializable;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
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

  /** What is known of one partition without an array as long as there are features. */
  static final class BlockSummary implements Serializable {
    private static final int FEW_FEATURES = 512;
    private static final int MAX_COLLECTED_FEATURES = 1 << 17;

    int numFeatures;
    long numStored;
    boolean hasOnlyOnes = true;
    final FeatureStatistics labels = new FeatureStatistics(1);
    // Null where there are many.
    private @Nullable FeatureStatistics features;
    double[] classWeights = new double[0];

    BlockSummary(Iterator<ExampleBlock> blocks, boolean haveClasses, int numPartitions) {
      int maxFeatures = Math.min(FEW_FEATURES, MAX_COLLECTED_FEATURES / numPartitions);
      blocks.forEachRemaining(block -> add(block, haveClasses, maxFeatures));
    }

    private void add(ExampleBlock block, boolean haveClasses, int maxFeatures) {
      if (block.numRows() == 0) {
        return;
      }
      numFeatures = block.numFeatures();
      numStored += block.numStored();
      hasOnlyOnes &= block.hasImplicitOnes() && !block.hasWeights();
      if (numFeatures <= maxFeatures) {
        features = features == null ? new FeatureStatistics(numFeatures) : features;
        features.add(block);
      }
      labels.addLabels(block);
      if (haveClasses) {
        for (int r = 0; r < block.numRows(); r++) {
          int label = (int) block.label(r);
          if (label >= classWeights.length) {
            classWeights = Arrays.copyOf(classWeights, label + 1);
          }
          classWeights[label] += block.weight(r);
        }
      }
    }

    /** The statistics of all features, as far as the summaries have them. */
    static @Nullable FeatureStatistics featuresOf(List<BlockSummary> parts) {
      FeatureStatistics sum = null;
      for (BlockSummary part : parts) {
        if (part.labels.numRows() > 0 && part.features != null) {
          sum = sum == null ? part.features : sum.merge(part.features);
        }
      }
      return sum;
    }
  }
}
