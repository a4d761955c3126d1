package dev.triptych.core.model;

import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;

/** The non-zero entries of a weight vector. Not a record, because Kryo cannot read those. */
public final class SparseWeights implements Serializable {
  private static final long serialVersionUID = 1L;

  private final int[] indices;
  private final double[] values;

  /** Takes over ascending parameter numbers and their weights. */
  public SparseWeights(int[] indices, double[] values) {
    this.indices = indices;
    this.values = values;
  }

  /** Returns the non-zero entries of a vector. */
  public static SparseWeights of(double[] weights) {
    int[] indices = IntStream.range(0, weights.length).filter(j -> weights[j] != 0).toArray();
    return new SparseWeights(
        indices, Arrays.stream(indices).mapToDouble(j -> weights[j]).toArray());
  }

  /** Merges parts that have no index in common. */
  public static SparseWeights merge(List<SparseWeights> parts) {
    int[] indices = parts.stream().flatMapToInt(p -> Arrays.stream(p.indices)).sorted().toArray();
    double[] values = new double[indices.length];
    for (SparseWeights part : parts) {
      for (int k = 0; k < part.indices.length; k++) {
        values[Arrays.binarySearch(indices, part.indices[k])] = part.values[k];
      }
    }
    return new SparseWeights(indices, values);
  }

  /** Returns the indices of some features' parameters, followed by those that no feature owns. */
  public static int[] parameters(Model model, int[] features) {
    int perFeature = model.parametersPerFeature();
    int ofFeatures = model.numFeatureParameters();
    int numOthers = model.numParameters() - ofFeatures;
    int[] keys = new int[Math.addExact(Math.multiplyExact(features.length, perFeature), numOthers)];
    int next = 0;
    for (int feature : features) {
      for (int p = 0; p < perFeature; p++) {
        keys[next++] = feature * perFeature + p;
      }
    }
    for (int j = ofFeatures; j < ofFeatures + numOthers; j++) {
      keys[next++] = j;
    }
    return keys;
  }

  /** Returns the weights of some features of a model, followed by its intercepts. */
  public static double[] restrict(IntToDoubleFunction weights, int[] features, Model model) {
    return Arrays.stream(parameters(model, features)).mapToDouble(weights).toArray();
  }

  /** The inverse of {@link #restrict}; the features must ascend. */
  public static SparseWeights expand(double[] restricted, int[] features, Model model) {
    int[] parameters = parameters(model, features);
    int[] kept = IntStream.range(0, restricted.length).filter(k -> restricted[k] != 0).toArray();
    return new SparseWeights(
        Arrays.stream(kept).map(k -> parameters[k]).toArray(),
        Arrays.stream(kept).mapToDouble(k -> restricted[k]).toArray());
  }

  public int[] indices() {
    return indices;
  }

  public double[] values() {
    return values;
  }

  public double get(int index) {
    int position = Arrays.binarySearch(indices, index);
    return position < 0 ? 0 : values[position];
  }

  /** Returns the dense vector. */
  public double[] toArray(int length) {
    double[] weights = new double[length];
    for (int k = 0; k < indices.length; k++) {
      weights[indices[k]] = values[k];
    }
    return weights;
  }
}
