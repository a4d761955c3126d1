package dev.triptych.core.incremental;

import dev.triptych.core.model.Model;
import dev.triptych.core.state.StateReader;
import dev.triptych.core.state.StateWriter;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * What a learner knows about each feature, as one array per key. An array has four numbers about
 * the feature, then three for each of its weights: the weight, and the slope and curvature there of
 * the loss of all rows so far. Sums are as of the array's age. The arrays never change.
 */
public record FeatureRows(Map<Long, double[]> byKey) {
  /** The key of the intercepts. */
  static final long SHARED = -1;

  /** The key of the Hessian's off-diagonal entries, which follow the four numbers. */
  static final long COUPLING = -2;

  static final int AGE = 0;

  /** The weight of the rows in which the centered feature is stored, and its sums over them. */
  static final int COUNT = 1;

  static final int SUM = 2;
  static final int SQUARES = 3;
  static final int HEAD = 4;
  static final int SLOPE = 1;
  static final int CURVATURE = 2;

  public FeatureRows() {
    this(new HashMap<>());
  }

  /** Returns the position of a feature's weight in its array. */
  static int weightAt(int slot) {
    return HEAD + 3 * slot;
  }

  /** Returns a copy whose sums have faded until this age; zeros for a new key. */
  double[] at(long key, int length, double age) {
    double[] row = byKey.get(key);
    row = row == null ? new double[length] : row.clone();
    double fade = row[AGE] == age ? 1 : Math.pow(2, row[AGE] - age);
    for (int k = COUNT; k < length; k++) {
      row[k] *= key != COUPLING && k >= HEAD && (k - HEAD) % 3 == 0 ? 1 : fade;
    }
    row[AGE] = age;
    return row;
  }

  /** Returns the features in ascending order. */
  public long[] keys() {
    return byKey.keySet().stream().mapToLong(key -> key).filter(key -> key >= 0).sorted().toArray();
  }

  /** Returns the weights of a model over all {@link #keys}, for uncentered features. */
  public double[] weights(Model model, long[] keys, Totals totals) {
    int width = model.parametersPerFeature();
    double[] weights = new double[model.numParameters()];
    for (int k = 0; k <= keys.length; k++) {
      double[] row = Objects.requireNonNull(byKey.get(k < keys.length ? keys[k] : SHARED));
      for (int slot = 0; slot < width && k * width + slot < weights.length; slot++) {
        weights[k * width + slot] = row[weightAt(slot)];
      }
    }
    double[] ones = new double[keys.length];
    Arrays.fill(ones, 1);
    return totals.change(model, keys, ones, 1).original(weights);
  }

  public void writeTo(StateWriter out) throws IOException {
    out.putInt(byKey.size());
    for (Map.Entry<Long, double[]> row : byKey.entrySet()) {
      out.putLong(row.getKey()).putVector(row.getValue());
    }
    out.finish();
  }

  /** Reads what {@link #writeTo} wrote. */
  public static FeatureRows read(StateReader in) throws IOException {
    FeatureRows rows = new FeatureRows();
    for (int left = in.readCount(Integer.MAX_VALUE); left > 0; left--) {
      rows.byKey.put(in.readLong(), in.readVector(1 << 24));
    }
    in.finish();
    return rows;
  }
}
