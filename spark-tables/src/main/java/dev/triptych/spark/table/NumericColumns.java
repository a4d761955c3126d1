package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;

/**
 * Finds the numbers that are no measurements: row counters, times, markers and codes. Where the
 * cells allow two readings, the label of the sampled rows decides.
 */
final class NumericColumns {
  /** Spark is slow to plan many categorical columns. */
  private static final int MAX_CODED_COLUMNS = 20;

  private static final int MIN_ROWS_PER_CODE = 3;

  private final ProfiledTable table;
  private final SampleFit fit;
  private final Map<Integer, FeatureColumn> features;
  private final Map<Integer, Set<Double>> levels = new TreeMap<>();

  private NumericColumns(ProfiledTable table, SampleFit fit, Map<Integer, FeatureColumn> features) {
    this.table = table;
    this.fit = fit;
    this.features = features;
  }

  /**
   * Revises the numeric ones of {@code features}, and moves counters to {@code roles.dropped()}.
   *
   * @param isPlain tells the columns to leave as they are
   * @return by column, the indicators that it gets beside its number
   */
  static Map<Integer, FeatureColumn> revise(
      ProfiledTable table,
      Map<Integer, FeatureColumn> features,
      ColumnRoles roles,
      IntPredicate isPlain,
      List<String> classes) {
    SampleFit fit = new SampleFit(table, classes);
    NumericColumns columns = new NumericColumns(table, fit, features);
    if (classes.isEmpty() && !isPlain.test(roles.label())) {
      columns.checkLabel(roles.label());
    }
    List<Integer> counters = new ArrayList<>();
    List<Integer> others = new ArrayList<>();
    for (int c : List.copyOf(features.keySet())) {
      FeatureColumn.Kind kind = columns.feature(c).kind();
      if (kind == FeatureColumn.Kind.ONE_HOT) {
        fit.addCategories(c);
      } else if (kind == FeatureColumn.Kind.NUMERIC && isPlain.test(c)) {
        fit.addNumber(fit.column(c));
      } else if (kind == FeatureColumn.Kind.NUMERIC && RowCounters.isCandidate(table, fit, c)) {
        counters.add(c);
      } else if (kind == FeatureColumn.Kind.NUMERIC) {
        others.add(c);
        columns.separateMarkers(c);
      }
    }
    boolean isOnlyFeature = features.size() == 1;
    for (int c : counters) {
      if (RowCounters.isUseless(table, fit, c, isOnlyFeature)) {
        features.remove(c);
        roles.dropped().put(c, "row number or ID");
      }
    }
    others.removeIf(columns::becomesDate);
    columns.addCodes(others);
    Map<Integer, FeatureColumn> indicators = new TreeMap<>();
    columns.levels.forEach((c, values) -> indicators.put(c, columns.feature(c).levels(values)));
    return indicators;
  }

  private FeatureColumn feature(int c) {
    return Objects.requireNonNull(features.get(c));
  }

  /** No feature can stand in for a label, so the user must say what a marker there means. */
  private void checkLabel(int c) {
    NavigableMap<Double, Double> counts = fit.counts(fit.labels);
    for (double marker : Markers.find(table.numbers(c), counts)) {
      require(
          !Markers.isNines(marker) || (marker > 0 && counts.getOrDefault(marker, 0.0) < 2),
          "%1$s: column %2$s: the label %3$s is far from all others; if it marks a gap, set --missing-values=%3$s, else list the column in --numeric-columns",
          table.raw().name(),
          table.raw().shownName(c),
          Markers.plain(marker));
    }
  }

  /**
   * A far value gets an indicator instead of its number, unless the label shows that it continues
   * the line. That is also right for a cap or a real extreme, whose effect the indicator learns.
   */
  private void separateMarkers(int c) {
    double[] x = fit.column(c);
    List<Double> far = Markers.find(table.numbers(c), fit.counts(x));
    double[] near = Markers.without(x, far);
    List<Double> markers = far.stream().filter(value -> !fit.liesOnLine(x, value, near)).toList();
    double[] numbers = Markers.without(x, markers);
    fit.addNumber(numbers);
    if (!markers.isEmpty()) {
      CellRules rules = CellRules.ofNumbers(markers, feature(c).rules().readsRanges());
      features.put(
          c,
          feature(c)
              .fitted(FeatureColumn.Kind.NUMERIC, 1, fit.mean(numbers), List.of())
              .withRules(rules));
      levels.put(c, new TreeSet<>(markers));
      markers.forEach(
          marker ->
              fit.addNumber(Arrays.stream(x).map(value -> value == marker ? 1 : 0).toArray()));
    }
  }

  private boolean becomesDate(int c) {
    String unit = levels.containsKey(c) ? null : UnixTimes.detect(table, fit, c);
    FeatureColumn date = unit == null ? null : UnixTimes.feature(table, c, unit);
    if (date == null || date.size() == 0) {
      return false;
    }
    features.put(c, date);
    return true;
  }

  /** Integers stay numbers, and are categories too where that predicts better. */
  private void addCodes(List<Integer> numeric) {
    Map<Integer, Double> gains = new TreeMap<>();
    Map<Integer, NavigableMap<Double, Double>> counts = new HashMap<>();
    for (int c : numeric.stream().filter(c -> !table.numbers(c).hasFractions).toList()) {
      double[] x = Markers.without(fit.column(c), feature(c).rules().markers());
      NavigableMap<Double, Double> byValue = fit.counts(x);
      double numRows = byValue.values().stream().mapToDouble(count -> count).sum();
      if (byValue.size() > 2
          && byValue.size() <= Math.min(FeatureFitting.MAX_ONE_HOT, numRows / MIN_ROWS_PER_CODE)) {
        gains.put(c, fit.gainOfCategories(x));
        counts.put(c, byValue);
      }
    }
    gains.entrySet().stream()
        .filter(gain -> gain.getValue() > 0)
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .limit(MAX_CODED_COLUMNS)
        .map(Map.Entry::getKey)
        .forEach(
            c ->
                levels
                    .computeIfAbsent(c, unused -> new TreeSet<>())
                    .addAll(Objects.requireNonNull(counts.get(c)).keySet()));
  }
}
