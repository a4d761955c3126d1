package dev.triptych.async.protocol;

import dev.triptych.core.kernel.Kernels;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * ∂F/∂w of one slice: dense (one value per position) or sparse (ascending positions and their
 * values, zero elsewhere). Immutable once built; the arrays are not copied.
 *
 * @param selection the positions, and the format that the values travel in
 * @param values one per position
 * @param numComputed values that the worker had computed, those it kept back included
 */
@SuppressWarnings("ArrayRecordComponent")
public record Gradient(Selection selection, double[] values, int numComputed) {
  private static final double MAX_VALUE = Math.sqrt(Double.MAX_VALUE);

  public Gradient {
    if (selection.count(values.length) != values.length) {
      throw new IllegalArgumentException(
          selection.count(0) + " positions, but " + values.length + " values");
    }
  }

  /** One value per position of the slice. */
  public static Gradient dense(double[] values) {
    return of(Selection.all(), values);
  }

  /**
   * @param positions in the slice, ascending
   * @param values {@code values[k]} belongs to {@code positions[k]}
   * @throws IllegalArgumentException if the arrays differ in length
   */
  public static Gradient sparse(int[] positions, double[] values) {
    return of(Selection.of(positions), values);
  }

  /** All values that were computed, at the positions of a selection. */
  public static Gradient of(Selection selection, double[] values) {
    return new Gradient(selection, values, values.length);
  }

  /** The same gradient to be sent with its values as they are, to the bit. */
  public Gradient plain() {
    return new Gradient(selection.in(ValueFormat.FLOAT64), values, numComputed);
  }

  /**
   * The same values at the positions of a pull.
   *
   * @throws IllegalArgumentException if there are more or fewer
   */
  public Gradient at(Selection pulled) {
    return new Gradient(pulled.in(selection.format()), values, numComputed);
  }

  /**
   * The mean of the given gradients, summed in the order of the list and divided by their number.
   * Sparse if all are sparse; same bits as the dense mean either way.
   *
   * @param length of the slice
   */
  public static Gradient mean(List<Gradient> gradients, int length) {
    boolean sparse = gradients.stream().noneMatch(gradient -> gradient.selection.isAll());
    int[] union = sparse ? union(gradients) : null;
    double[] sums = new double[union == null ? length : union.length];
    for (Gradient gradient : gradients) {
      gradient.addTo(sums, union);
    }
    int count = gradients.size();
    for (int k = 0; k < sums.length; k++) {
      sums[k] /= count;
    }
    return union == null ? dense(sums) : sparse(union, sums);
  }

  private void addTo(double[] sums, int @Nullable [] union) {
    int[] positions = positions();
    if (positions == null) {
      for (int k = 0; k < values.length; k++) {
        sums[k] += values[k];
      }
    } else if (union == null) {
      for (int k = 0; k < values.length; k++) {
        sums[positions[k]] += values[k];
      }
    } else {
      int slot = 0;
      for (int k = 0; k < values.length; k++) {
        while (union[slot] != positions[k]) {
          slot++;
        }
        sums[slot] += values[k];
      }
    }
  }

  private static int[] union(List<Gradient> gradients) {
    int total = gradients.stream().mapToInt(gradient -> gradient.values.length).sum();
    int[] all = new int[total];
    int next = 0;
    for (Gradient gradient : gradients) {
      int[] positions = gradient.positions();
      if (positions != null) {
        System.arraycopy(positions, 0, all, next, positions.length);
        next += positions.length;
      }
    }
    Arrays.sort(all);
    int distinct = 0;
    for (int k = 0; k < total; k++) {
      if (k == 0 || all[k] != all[distinct - 1]) {
        all[distinct++] = all[k];
      }
    }
    return Arrays.copyOf(all, distinct);
  }

  /** The positions, or null if dense or at those of a pull. */
  public int @Nullable [] positions() {
    return selection.positions();
  }

  /** Whether it has the shape of a slice of {@code length}. */
  public boolean fits(int length) {
    return selection.isAll() ? values.length == length : selection.fits(length);
  }

  /**
   * Whether no value is NaN, infinite, or beyond 1e154 so that its square would be infinite in an
   * optimizer's state.
   */
  public boolean isFinite() {
    return Kernels.isBounded(values, MAX_VALUE);
  }

  /** What {@link #isFinite()} asks of every value. */
  public static boolean isFinite(double value) {
    return Math.abs(value) <= MAX_VALUE;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Gradient that
        && selection.equals(that.selection)
        && Arrays.equals(values, that.values);
  }

  @Override
  public int hashCode() {
    return 31 * selection.hashCode() + Arrays.hashCode(values);
  }
}
