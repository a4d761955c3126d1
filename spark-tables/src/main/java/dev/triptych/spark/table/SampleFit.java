package dev.triptych.spark.table;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.IntToDoubleFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Tests readings of a column against the label, on the table's sample. Arrays have one element for
 * each sampled row, which is NaN for a gap.
 */
final class SampleFit {
  private static final int MAX_CLASSES = 10;
  private static final int PASSES = 20;
  private static final double MAX_STEP = 100;
  private static final double MIN_GAIN = 0.005;

  /** A share of a sum of squares that only rounding leaves. */
  private static final double ROUNDING = 1e-12;

  private static final int MIN_ROWS_PER_CATEGORY = 10;

  /** The square of a correlation's z-score at a significance of 0.001. */
  private static final double SIGNIFICANT = 11;

  private final List<LabeledSample.Entry> rows;
  private final int numClasses;
  private final double[] weights;
  private final double[] ones;

  /** Numbers, or class indices. */
  final double[] labels;

  // The columns of the model, whose residuals the tests use.
  private final List<double[]> numbers = new ArrayList<>();
  private final List<Groups> categories = new ArrayList<>();

  private List<double[]> residuals = List.of();

  SampleFit(ProfiledColumn label, List<String> classes) {
    ClassLabels indices = new ClassLabels(classes);
    numClasses = classes.size();
    Predicate<LabeledSample.Entry> isLabeled =
        row ->
            classes.isEmpty()
                ? !Double.isNaN(label.numberIn(row))
                : indices.indexOf(row.labelText) >= 0;
    rows = label.table().profile().sample.rows().stream().filter(isLabeled).toList();
    weights = rows.stream().mapToDouble(row -> (double) row.count).toArray();
    ones = rows.stream().mapToDouble(unused -> 1).toArray();
    labels =
        classes.isEmpty()
            ? column(label)
            : rows.stream().mapToDouble(row -> indices.indexOf(row.labelText)).toArray();
  }

  boolean hasClasses() {
    return numClasses > 0;
  }

  double[] column(ProfiledColumn column) {
    return rows.stream().mapToDouble(row -> column.numberIn(row) + 0.0).toArray();
  }

  /** Returns the number of rows with each value. */
  NavigableMap<Double, Double> counts(double[] x) {
    NavigableMap<Double, Double> counts = new TreeMap<>();
    present(x).forEach(i -> counts.merge(x[i], weights[i], Double::sum));
    return counts;
  }

  double mean(double[] x) {
    double total = present(x).mapToDouble(i -> weights[i]).sum();
    return total == 0 ? 0 : present(x).mapToDouble(i -> weights[i] * x[i]).sum() / total;
  }

  void addNumber(double[] x) {
    numbers.add(x);
  }

  /** Adds a text column to the model, unless its categories are rare. */
  void addCategories(int c) {
    Groups groups = new Groups(rows.stream().mapToDouble(row -> row.words[c]).toArray());
    if (MIN_ROWS_PER_CATEGORY * groups.sizes.length <= dot(ones, ones)) {
      categories.add(groups);
    }
  }

  /**
   * Returns the share of the model's squared error that an indicator for each value removes, by
   * leave-one-out validation; 0 if that is negligible or less than two standard errors.
   */
  double gainOfCategories(double[] x) {
    Groups groups = new Groups(x);
    double[] gains = new double[x.length];
    double total = 0;
    for (double[] r : residuals()) {
      double[] sums = groups.sums(r);
      total += dot(r, r);
      // The row that is left out counts as 0, which shrinks the means of rare values.
      present(x)
          .forEach(
              i -> {
                double others = (sums[groups.ofRow[i]] - r[i]) / groups.sizes[groups.ofRow[i]];
                gains[i] += others * (2 * r[i] - others);
              });
    }
    double gain = dot(gains, ones);
    return gain > Math.max(MIN_GAIN * total, 2 * Math.sqrt(dot(gains, gains))) ? gain / total : 0;
  }

  /** Returns whether a number that is not in the model correlates with its residuals. */
  boolean hasTrend(double[] x) {
    double[] centered = centered(x);
    double bound = SIGNIFICANT * dot(centered, centered) / dot(ones, ones);
    return residuals().stream().anyMatch(r -> Math.pow(dot(centered, r), 2) > bound * dot(r, r));
  }

  /** Returns whether the order of x sorts the labels, or puts the classes into blocks. */
  boolean sortsLabels(double[] x) {
    double[] y =
        present(x)
            .boxed()
            .sorted(Comparator.comparingDouble(i -> x[i]))
            .mapToDouble(i -> labels[i])
            .toArray();
    long rises = IntStream.range(1, y.length).filter(i -> y[i] > y[i - 1]).count();
    long falls = IntStream.range(1, y.length).filter(i -> y[i] < y[i - 1]).count();
    double n = dot(ones, ones);
    double changesIfShuffled =
        n - counts(labels).values().stream().mapToDouble(size -> size * size / n).sum();
    return hasClasses()
        ? 5.0 * (double) (rises + falls) < changesIfShuffled
        : 100 * Math.min(rises, falls) < Math.max(rises, falls);
  }

  /** Returns whether the line through the rows of {@code others} predicts those where x = value. */
  boolean liesOnLine(double[] x, double value, double[] others) {
    double[] centered = centered(others);
    double predicted = dot(centered, labels) / dot(centered, centered) * (value - mean(others));
    double observed =
        mean(each(i -> x[i] == value ? labels[i] : Double.NaN))
            - mean(each(i -> Double.isNaN(others[i]) ? Double.NaN : labels[i]));
    return !hasClasses() && Math.abs(observed - predicted) < Math.abs(observed) / 4;
  }

  /** Fits the model at the first call: to the label, or to the indicator of each class. */
  private List<double[]> residuals() {
    if (residuals.isEmpty()) {
      List<double[]> basis = new ArrayList<>(List.of(ones));
      for (double[] x : numbers) {
        double[] rest = centered(x);
        double square = dot(rest, rest);
        basis.forEach(axis -> removeLine(rest, axis));
        if (dot(rest, rest) > ROUNDING * square) {
          basis.add(rest);
        }
      }
      residuals =
          IntStream.range(0, numClasses <= 2 ? 1 : Math.min(numClasses, MAX_CLASSES))
              .mapToObj(
                  k -> residuals(hasClasses() ? each(i -> labels[i] == k ? 1 : 0) : labels, basis))
              .toList();
    }
    return residuals;
  }

  /** Minimizes the squared or logistic loss, by Newton steps along the fit of the residuals. */
  private double[] residuals(double[] y, List<double[]> basis) {
    double[] scores = new double[y.length];
    double negligible = ROUNDING * dot(centered(y), centered(y));
    for (int pass = 0; ; pass++) {
      double[] predicted = hasClasses() ? each(i -> 1 / (1 + Math.exp(-scores[i]))) : scores;
      double[] errors = each(i -> y[i] - predicted[i]);
      double[] rest = errors.clone();
      categories.forEach(groups -> groups.removeMeans(rest));
      basis.forEach(axis -> removeLine(rest, axis));
      double[] step = each(i -> errors[i] - rest[i]);
      double curvature =
          dot(step, hasClasses() ? each(i -> step[i] * predicted[i] * (1 - predicted[i])) : step);
      if (pass == PASSES || curvature <= negligible) {
        return dot(rest, rest) > negligible ? rest : new double[y.length];
      }
      double length = Math.min(dot(step, errors) / curvature, MAX_STEP);
      Arrays.setAll(scores, i -> scores[i] + length * step[i]);
    }
  }

  private void removeLine(double[] r, double[] x) {
    double slope = dot(x, r) / dot(x, x);
    for (int i = 0; i < r.length; i++) {
      r[i] -= slope * x[i];
    }
  }

  /** The rows by value. */
  private final class Groups {
    final int[] ofRow;
    final double[] sizes;

    Groups(double[] x) {
      double[] values = Arrays.stream(x).sorted().distinct().toArray();
      ofRow = Arrays.stream(x).mapToInt(value -> Arrays.binarySearch(values, value)).toArray();
      sizes = sums(ones);
    }

    void removeMeans(double[] r) {
      double[] sums = sums(r);
      Arrays.setAll(r, i -> r[i] - sums[ofRow[i]] / sizes[ofRow[i]]);
    }

    double[] sums(double[] r) {
      double[] sums = new double[Arrays.stream(ofRow).max().orElse(0) + 1];
      for (int i = 0; i < r.length; i++) {
        sums[ofRow[i]] += weights[i] * r[i];
      }
      return sums;
    }
  }

  private double[] centered(double[] x) {
    double mean = mean(x);
    return each(i -> Double.isNaN(x[i]) ? 0 : x[i] - mean);
  }

  private double dot(double[] a, double[] b) {
    double sum = 0;
    for (int i = 0; i < a.length; i++) {
      sum += weights[i] * a[i] * b[i];
    }
    return sum;
  }

  private double[] each(IntToDoubleFunction ofRow) {
    double[] values = new double[weights.length];
    Arrays.setAll(values, ofRow);
    return values;
  }

  private static IntStream present(double[] x) {
    return IntStream.range(0, x.length).filter(i -> !Double.isNaN(x[i]));
  }
}
