package dev.triptych.spark.table;

import dev.triptych.spark.read.InputNotes;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.apache.commons.math3.distribution.FDistribution;

/**
 * Warns of integer columns that predict the label much better as categories than as a number, by a
 * lack-of-fit test on the table's sample.
 */
final class IntegerCodes {
  private static final int MIN_ROWS_PER_VALUE = 3;
  private static final int MAX_CLASSES = 100;
  private static final int MAX_WARNINGS = 3;
  private static final double SIGNIFICANCE = 1e-4;

  // The largest ratios of squared errors that count as much better. Classes are noisier.
  private static final double RATIO_FOR_NUMBERS = 0.8;
  private static final double RATIO_FOR_CLASSES = 0.9;
  private static final double RATIO_IF_LINE_FAILS = 0.98;

  private IntegerCodes() {}

  /** Sums of squares of the label: in total, and explained by a line and by each value's mean. */
  private record Fit(
      int column, int numRows, int numValues, double total, double line, double means) {
    double errorOfLine() {
      return (total - line) / (numRows - 2);
    }

    double errorOfMeans() {
      return Math.max(0, total - means) / (numRows - numValues);
    }

    /** Of the errors on new rows, where each mean has noise of its own. */
    double ratio() {
      return errorOfMeans() * (1 + (double) numValues / numRows) / errorOfLine();
    }

    /** No column explains much of a rare class, so it suffices that only the categories do. */
    boolean isMuchBetterForClasses() {
      return ratio() <= RATIO_FOR_CLASSES || (ratio() <= RATIO_IF_LINE_FAILS && line < means / 10);
    }

    boolean isSignificant() {
      double statistic = (means - line) / (numValues - 2) / errorOfMeans();
      return means - line > 0.01 * total
          && (Double.isInfinite(statistic)
              || new FDistribution(numValues - 2, numRows - numValues)
                      .cumulativeProbability(statistic)
                  > 1 - SIGNIFICANCE);
    }

    int percent(double error) {
      return (int) Math.max(0, 100 * (1 - error * (numRows - 1) / total));
    }
  }

  /** Checks those of the numeric columns that hold only integers. */
  static void warn(
      ProfiledTable table, List<Integer> numeric, List<String> classes, InputNotes notes) {
    if (classes.size() > MAX_CLASSES) {
      return;
    }
    List<LabeledSample.Entry> rows = table.profile().sample.rows();
    double[] labels = rows.stream().mapToDouble(labelReader(table, classes)).toArray();
    numeric.stream()
        .filter(c -> !table.numbers(c).hasFractions)
        .map(c -> fit(c, rows, labels, classes.size()))
        .flatMap(Optional::stream)
        .filter(
            fit ->
                classes.isEmpty() ? fit.ratio() <= RATIO_FOR_NUMBERS : fit.isMuchBetterForClasses())
        .filter(Fit::isSignificant)
        .sorted(Comparator.comparingDouble(Fit::ratio))
        .limit(MAX_WARNINGS)
        .forEach(fit -> notes.warn(warning(table.raw().shownName(fit.column), fit)));
  }

  private static String warning(String name, Fit fit) {
    return "column %s: its integers explain %s%% of the label's variance as categories, but %s%% as a number; if they are codes, use --categorical-columns %s"
        .formatted(
            name,
            fit.percent(fit.errorOfMeans()),
            fit.percent(fit.errorOfLine()),
            name.matches("[\\w.]+") ? name : "'" + name.replace("'", "'\\''") + "'");
  }

  /** Returns a function for a row's class index or numeric label, which is NaN if it is missing. */
  private static ToDoubleFunction<LabeledSample.Entry> labelReader(
      ProfiledTable table, List<String> classes) {
    int c = table.profile().sample.label;
    if (classes.isEmpty()) {
      NumberReader reader = table.numberReader();
      return row -> row.labelText.isEmpty() ? row.numbers[c] : reader.parse(row.labelText);
    }
    ClassLabels labels = new ClassLabels(classes);
    return row -> {
      int index = labels.indexOf(row.labelText);
      return index < 0 ? Double.NaN : index;
    };
  }

  private static Optional<Fit> fit(
      int c, List<LabeledSample.Entry> rows, double[] labels, int numClasses) {
    int[] complete =
        IntStream.range(0, labels.length)
            .filter(r -> Double.isFinite(labels[r] + rows.get(r).numbers[c]))
            .toArray();
    double[] x = Arrays.stream(complete).mapToDouble(r -> rows.get(r).numbers[c] + 0.0).toArray();
    double[] values = Arrays.stream(x).distinct().sorted().toArray();
    if (values.length < 3 || x.length < MIN_ROWS_PER_VALUE * values.length) {
      return Optional.empty();
    }
    int[] groups = Arrays.stream(x).mapToInt(value -> Arrays.binarySearch(values, value)).toArray();
    int[] sizes = new int[values.length];
    Arrays.stream(groups).forEach(group -> sizes[group]++);
    double[] centered = centered(x);
    double total = 0;
    double line = 0;
    double means = 0;
    // Each class is an indicator variable, and their sums of squares add up.
    for (int k = 0; k < Math.max(1, numClasses); k++) {
      int target = k;
      double[] y =
          centered(
              Arrays.stream(complete)
                  .mapToDouble(r -> numClasses == 0 ? labels[r] : labels[r] == target ? 1 : 0)
                  .toArray());
      double[] sums = new double[values.length];
      IntStream.range(0, y.length).forEach(i -> sums[groups[i]] += y[i]);
      total += dot(y, y);
      line += Math.pow(dot(centered, y), 2) / dot(centered, centered);
      means += IntStream.range(0, sums.length).mapToDouble(g -> sums[g] * sums[g] / sizes[g]).sum();
    }
    return Optional.of(new Fit(c, x.length, values.length, total, line, means));
  }

  private static double[] centered(double[] values) {
    double mean = Arrays.stream(values).average().orElse(0);
    return Arrays.stream(values).map(value -> value - mean).toArray();
  }

  private static double dot(double[] a, double[] b) {
    return IntStream.range(0, a.length).mapToDouble(i -> a[i] * b[i]).sum();
  }
}
