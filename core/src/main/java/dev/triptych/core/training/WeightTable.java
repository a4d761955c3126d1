package dev.triptych.core.training;

import dev.triptych.core.data.Prefetch;
import dev.triptych.core.model.Model;
import dev.triptych.core.optimizer.Optimizer.Slice;
import java.io.Serializable;
import java.util.Arrays;

/**
 * A sparse model's weights and AdaGrad's sums of squares, in 8 bytes per weight.
 *
 * <p>A feature's row has its weights and then the roots of their sums, in float32. The roots have
 * the range of the gradients, whose squares a float could not hold. The parameters that no feature
 * owns stay in float64, because an intercept can be far larger than its steps. Values that were
 * read can be written again without loss. Threads may change different parameters.
 */
public final class WeightTable implements Serializable {
  private static final long serialVersionUID = 1L;

  /** What a replica takes per weight, with its table, average, messages and snapshots. */
  public static final int REPLICA_BYTES = 32;

  /**
   * In floats. The garbage collector can move arrays of this size, so no heap is too fragmented.
   */
  private static final int MAX_PAGE_LENGTH = 1 << 16;

  private static final int PREFETCHED_ROWS = 64;

  private final int width;
  private final int numRounded;
  private final int pageBits;
  private final float[][] pages;
  private final double[] sharedWeights;
  private final double[] sharedSums;

  /** Zeros. */
  public WeightTable(Model model) {
    width = model.parametersPerFeature();
    numRounded = model.numFeatureParameters();
    pageBits =
        Integer.numberOfTrailingZeros(
            Integer.highestOneBit(Math.max(1, MAX_PAGE_LENGTH / 2 / width)));
    int numFeatures = model.numFeatures();
    pages = new float[((numFeatures - 1) >> pageBits) + 1][];
    Arrays.setAll(
        pages,
        page -> new float[2 * width * Math.min(1 << pageBits, numFeatures - (page << pageBits))]);
    sharedWeights = new double[model.numParameters() - numRounded];
    sharedSums = new double[sharedWeights.length];
  }

  /** An independent copy. */
  public WeightTable(WeightTable other) {
    width = other.width;
    numRounded = other.numRounded;
    pageBits = other.pageBits;
    pages = Arrays.stream(other.pages).map(float[]::clone).toArray(float[][]::new);
    sharedWeights = other.sharedWeights.clone();
    sharedSums = other.sharedSums.clone();
  }

  /** Returns a live view. */
  public WeightVector weights() {
    return new Column(false);
  }

  /** Returns a live view. */
  public WeightVector sums() {
    return new Column(true);
  }

  /** Returns the live parameters that no feature owns, with scratch space as the second state. */
  Slice shared(double[] scratch) {
    return new Slice(sharedWeights, sharedSums, scratch);
  }

  /** Returns the live array that has a feature's row. */
  float[] pageOf(int feature) {
    return pages[feature >> pageBits];
  }

  /** Returns where that row begins. */
  int offsetOf(int feature) {
    return (feature & ((1 << pageBits) - 1)) * 2 * width;
  }

  /** Overlaps the cache misses of some rows; see {@link Prefetch}. */
  void prefetch(int[] features, int from, int to) {
    long bits = 0;
    for (int k = from; k < to; k++) {
      float[] page = pages[features[k] >> pageBits];
      int offset = offsetOf(features[k]);
      bits += Float.floatToRawIntBits(page[offset] + page[offset + 2 * width - 1]);
    }
    Prefetch.consume(bits);
  }

  /** Copies the weights of some features, followed by the shared ones. */
  void gather(int[] features, double[] weights) {
    for (int k = 0, at = 0; k < features.length; k++, at += width) {
      if (k % PREFETCHED_ROWS == 0) {
        prefetch(features, k, Math.min(features.length, k + PREFETCHED_ROWS));
      }
      float[] page = pages[features[k] >> pageBits];
      int offset = offsetOf(features[k]);
      for (int p = 0; p < width; p++) {
        weights[at + p] = page[offset + p];
      }
    }
    System.arraycopy(sharedWeights, 0, weights, features.length * width, sharedWeights.length);
  }

  /** Copies the weights and sums of the first features of an array. */
  void gather(int[] features, int count, double[] weights, double[] sums) {
    prefetch(features, 0, count);
    for (int k = 0, at = 0; k < count; k++, at += width) {
      float[] page = pages[features[k] >> pageBits];
      int offset = offsetOf(features[k]);
      for (int p = 0; p < width; p++) {
        double root = page[offset + width + p];
        weights[at + p] = page[offset + p];
        sums[at + p] = root * root;
      }
    }
  }

  /** The inverse of the above, which overwrites {@code sums}. */
  void scatter(int[] features, int count, double[] weights, double[] sums) {
    for (int j = 0; j < count * width; j++) {
      sums[j] = Math.sqrt(sums[j]);
    }
    for (int k = 0, at = 0; k < count; k++, at += width) {
      float[] page = pages[features[k] >> pageBits];
      int offset = offsetOf(features[k]);
      for (int p = 0; p < width; p++) {
        page[offset + p] = (float) weights[at + p];
        page[offset + width + p] = (float) sums[at + p];
      }
    }
  }

  private final class Column implements WeightVector {
    private final boolean isSums;
    private final double[] shared;

    Column(boolean isSums) {
      this.isSums = isSums;
      this.shared = isSums ? sharedSums : sharedWeights;
    }

    @Override
    public int length() {
      return numRounded + shared.length;
    }

    @Override
    public void read(int from, int to, double[] into, int at) {
      int cut = Math.max(from, Math.min(to, numRounded));
      for (int j = from, feature = from / width; j < cut; feature++) {
        float[] page = pages[feature >> pageBits];
        int shift = shiftOf(feature);
        for (int end = Math.min(cut, (feature + 1) * width); j < end; j++) {
          double stored = page[j + shift];
          into[at + j - from] = isSums ? stored * stored : stored;
        }
      }
      if (cut < to) {
        System.arraycopy(shared, cut - numRounded, into, at + cut - from, to - cut);
      }
    }

    @Override
    public void write(int from, int to, double[] values, int at) {
      int cut = Math.max(from, Math.min(to, numRounded));
      for (int j = from, feature = from / width; j < cut; feature++) {
        float[] page = pages[feature >> pageBits];
        int shift = shiftOf(feature);
        for (int end = Math.min(cut, (feature + 1) * width); j < end; j++) {
          double value = values[at + j - from];
          page[j + shift] = (float) (isSums ? Math.sqrt(value) : value);
        }
      }
      if (cut < to) {
        System.arraycopy(values, at + cut - from, shared, cut - numRounded, to - cut);
      }
    }

    /** Returns what turns a feature's parameter into a position in its page. */
    private int shiftOf(int feature) {
      return offsetOf(feature) + (isSums ? width : 0) - feature * width;
    }
  }
}
