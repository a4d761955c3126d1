package dev.triptych.core.conditioning;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.data.Fence;
import dev.triptych.core.model.Standardizable;
import java.io.Serializable;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;

/**
 * The features whose scale a few extreme values would dominate. Their statistics are those of the
 * usual values, and a row with a value beyond a {@link Fence} is limited to it and loses weight, as
 * in a Mallows estimator. The weight depends on no label, so it does not bias the model. Immutable.
 */
public final class Outliers implements Serializable {
  private static final long serialVersionUID = 1L;

  /** Outliers matter if they multiply a feature's sum of squares by this, */
  private static final double MAX_INFLATION = 2;

  /** or if one of them has this share of it. */
  private static final double MAX_LEVERAGE = 0.05;

  private final int[] features;
  private final Column[] columns;

  /** A fence, with the statistics of the usual non-zero values. */
  private record Column(Fence fence, FeatureStatistics usual) implements Serializable {}

  private Outliers(SortedMap<Integer, Column> byFeature) {
    features = byFeature.keySet().stream().mapToInt(Integer::intValue).toArray();
    columns = byFeature.values().toArray(Column[]::new);
  }

  /**
   * Compares the statistics of all rows with the quantiles of a sample of them.
   *
   * @param share see {@link Standardizable#outlierShare}
   * @return null if no feature has outliers that matter
   */
  public static @Nullable Outliers find(double share, FeatureStatistics all, ExampleBlock sample) {
    Map<Integer, DoubleStream.Builder> values = new HashMap<>();
    sample.forEachEntry(
        (row, feature, value) -> {
          if (value != 0 && sample.weight(row) > 0 && !all.isIndicator(feature)) {
            values.computeIfAbsent(feature, unused -> DoubleStream.builder()).add(value);
          }
        });
    TreeMap<Integer, Column> found = new TreeMap<>();
    values.forEach(
        (feature, drawn) -> {
          Column column = column(all, feature, drawn.build().toArray(), share);
          if (column != null) {
            found.put(feature, column);
          }
        });
    return found.isEmpty() ? null : new Outliers(found);
  }

  private static @Nullable Column column(
      FeatureStatistics all, int feature, double[] values, double share) {
    if (values.length < Fence.MIN_VALUES) {
      return null;
    }
    Arrays.sort(values);
    boolean isRare = 2 * all.numNonZeros(feature) <= all.numRows();
    Fence ofScale = Fence.of(values, share, isRare);
    if (ofScale.admits(all.min(feature)) && ofScale.admits(all.max(feature))) {
      return null;
    }
    double[] kept = Arrays.stream(values).filter(ofScale::admits).toArray();
    FeatureStatistics usual = new FeatureStatistics(1);
    usual.add(ExampleBlock.dense(1, kept, kept));
    FeatureStatistics given = all.slice(feature, feature + 1);
    FeatureStatistics cleaned = all.slice(feature, feature + 1);
    cleaned.replaceNonZeros(0, usual);
    double center = cleaned.mean(0);
    double extreme = Math.max(given.max(0) - center, center - given.min(0));
    boolean isHarmless =
        given.variance(0) <= MAX_INFLATION * cleaned.variance(0)
            && extreme * extreme <= MAX_LEVERAGE * given.variance(0) * (double) all.numRows();
    return isHarmless ? null : new Column(Fence.of(values, Fence.FEW, isRare), usual);
  }

  /** Returns the number of features with outliers. */
  public int numFeatures() {
    return features.length;
  }

  /** Returns the statistics without the outliers. */
  public FeatureStatistics apply(FeatureStatistics all) {
    FeatureStatistics cleaned = all.slice(0, all.numFeatures());
    for (int c = 0; c < features.length; c++) {
      cleaned.replaceNonZeros(features[c], columns[c].usual);
    }
    return cleaned;
  }

  /** Returns the rows with their values within the fences. */
  public ExampleBlock apply(ExampleBlock block) {
    BlockBuilder limited = new BlockBuilder(block.numFeatures());
    boolean hasChanged = false;
    for (int row = 0; row < block.numRows(); row++) {
      int[] stored = new int[block.rowLength(row)];
      double[] values = new double[stored.length];
      block.copyRow(row, stored, values);
      double weight = 1;
      for (int k = 0; k < stored.length; k++) {
        int c = Arrays.binarySearch(features, stored[k]);
        if (c >= 0) {
          weight = Math.min(weight, columns[c].fence.weight(values[k]));
          values[k] = columns[c].fence.limit(values[k]);
        }
      }
      if (block.isDense()) {
        limited.addDense(block.label(row), values);
      } else {
        limited.addSparse(block.label(row), stored, values, stored.length);
      }
      limited.weigh(weight * block.weight(row));
      hasChanged |= weight < 1;
    }
    return hasChanged ? limited.build() : block;
  }
}
