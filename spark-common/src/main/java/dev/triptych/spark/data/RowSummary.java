package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.DataSummary.Statistics;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What loading finds out about the workers' rows. A plain class, for Kryo. */
final class RowSummary implements Serializable {
  private static final long serialVersionUID = 1L;

  long numStored;
  double squaredNorms;
  boolean isBinary = true;
  final FeatureStatistics labels = new FeatureStatistics(1);
  @Nullable FeatureStatistics features;
  final List<ExampleBlock> samples = new ArrayList<>();

  /** The first job also fills the blocks' cache. Sums are in the order of the workers. */
  static RowSummary of(
      WorkerBlocks blocks, int numFeatures, Statistics wanted, boolean withSample) {
    int numWorkers = blocks.layout.rowsPerWorker().length;
    long bytesEach =
        wanted.compareTo(Statistics.SCALES) >= 0 ? FeatureSums.STATISTICS_BYTES * numFeatures : 0;
    if (wanted == Statistics.ALL) {
      FeatureSums.checkHeap(blocks, numFeatures);
    }
    Statistics inFirstJob =
        RangeReduction.isNeeded(blocks.context(), bytesEach) ? Statistics.LABELS : wanted;
    RowSummary total =
        blocks.summarizeWorkers(
            rows -> new RowSummary(rows, numFeatures, inFirstJob, withSample ? numWorkers : 0),
            RowSummary::merge,
            bytesEach);
    if (total.features == null && total.needsFeatures(wanted)) {
      // They are large, or only some workers have values other than 0 and 1.
      total.features = FeatureSums.statistics(blocks, numFeatures);
    }
    return total;
  }

  private boolean needsFeatures(Statistics wanted) {
    return wanted == Statistics.ALL || (wanted == Statistics.SCALES && !isBinary);
  }

  private RowSummary(WorkerRows rows, int numFeatures, Statistics wanted, int numSampledWorkers) {
    rows.forEach(
        block -> {
          numStored += block.numStored();
          isBinary &= block.hasImplicitOnes();
          for (int r = 0; r < block.numRows(); r++) {
            squaredNorms += block.weight(r) * block.squaredNorm(r);
          }
          if (wanted != Statistics.NONE) {
            labels.addLabels(block);
          }
        });
    if (needsFeatures(wanted)) {
      features = FeatureSums.statistics(rows.iterator(), numFeatures);
    }
    if (numSampledWorkers > 0 && rows.numRows() > 0) {
      samples.add(
          rows.sample(
              DataSummary.sampledRows(
                  (double) numStored / (double) rows.numRows(), numSampledWorkers)));
    }
  }

  private RowSummary merge(RowSummary other) {
    numStored += other.numStored;
    squaredNorms += other.squaredNorms;
    isBinary &= other.isBinary;
    labels.merge(other.labels);
    features = features == null || other.features == null ? null : features.merge(other.features);
    samples.addAll(other.samples);
    return this;
  }
}
