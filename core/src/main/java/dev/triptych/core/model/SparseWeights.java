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

  /** Returns the weights of some features of a model, followed by its intercepts. */
  public static double[] restrict(IntToDoubleFunction weights, int[] features, Model model) {
    double[] restricted = new double[model.withNumFeatures(features.length).numParameters()];
    Arrays.setAll(restricted, k -> weights.applyAsDouble(parameter(k, features, model)));
    return restricted;
  }

  /** The inverse of {@link #restrict}; the features must ascend. */
  public static SparseWeights expand(double[] restricted, int[] features, Model model) {
    int[] kept = IntStream.range(0, restricted.length).filter(k -> restricted[k] != 0).toArray();
    return new SparseWeights(
        Arrays.stream(kept).map(k -> parameter(k, features, model)).toArray(),
        Arrays.stream(kept).mapToDouble(k -> restricted[k]).toArray());
  }

  private static int parameter(int restricted, int[] features, Model model) {
    int width = model.parametersPerFeature();
    return restricted / width < features.length
        ? features[restricted / width] * width + restricted % width
        : model.numFeatureParameters() + restricted - features.length * width;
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
