package dev.triptych.core.incremental;

import dev.triptych.core.model.Model;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.training.Decision;
import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * The model that a learner starts from. It has no curvatures, so each feature gets them from the
 * first batch that has it, as if the model had been fitted to many such rows. Until then, a stored
 * curvature is minus the number of those rows.
 *
 * @param numFeatures the size of its vectors; 0 for ratings
 * @param keys ascending
 * @param weights of a model over these keys
 */
@SuppressWarnings("ArrayRecordComponent")
public record Inheritance(int numFeatures, long[] keys, double[] weights) {
  private static final double MIN_ROWS = 10_000;

  /** A model is rarely fitted to fewer. */
  private static final double ROWS_PER_FEATURE = 20;

  /** The least curvature of a loss that is assumed, because a small batch may have one label. */
  private static final double MIN_CURVATURE = 0.05;

  private double numRows() {
    return Math.max(MIN_ROWS, ROWS_PER_FEATURE * keys.length);
  }

  /** Returns the line of the first batch's plan. */
  public Decision decision() {
    return new Decision(
        "Start", Choice.text("the initial model, counted as %,.0f rows", numRows()), Choice.SET);
  }

  /** Returns the state before the first batch, which has decided what is centered. */
  public FeatureRows rows(Model kind, Totals totals) {
    long[] all =
        LongStream.concat(Arrays.stream(keys), Arrays.stream(totals.centered()).asLongStream())
            .sorted()
            .distinct()
            .toArray();
    Model model = kind.withNumFeatures(all.length);
    int width = kind.parametersPerFeature();
    double[] given = new double[model.numParameters()];
    for (int k = 0; k < keys.length; k++) {
      System.arraycopy(weights, k * width, given, Arrays.binarySearch(all, keys[k]) * width, width);
    }
    System.arraycopy(
        weights,
        keys.length * width,
        given,
        all.length * width,
        weights.length - keys.length * width);
    double[] ones = new double[all.length];
    Arrays.fill(ones, 1);
    double[] centered = totals.change(model, all, ones, 1).standardized(given);
    FeatureRows rows = new FeatureRows();
    for (int k = 0; k <= all.length; k++) {
      double[] row = new double[FeatureRows.weightAt(width)];
      for (int slot = 0; slot < width && k * width + slot < centered.length; slot++) {
        row[FeatureRows.weightAt(slot)] = centered[k * width + slot];
        row[FeatureRows.weightAt(slot) + FeatureRows.CURVATURE] = -numRows();
      }
      rows.append(k < all.length ? all[k] : FeatureRows.SHARED, row, 0, row.length);
    }
    return rows;
  }

  /** Returns the typical second derivative of a row's loss by its score. */
  static double curvature(Model model, double labelMean) {
    return switch (model.labelKind()) {
      case REAL -> 1;
      case BINARY -> Math.max(MIN_CURVATURE, labelMean * (1 - labelMean));
      case CLASS -> 0.5 / model.parametersPerFeature();
      case COUNT -> Math.max(MIN_CURVATURE, labelMean);
    };
  }
}
