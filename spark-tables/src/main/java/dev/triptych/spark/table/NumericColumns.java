package dev.triptych.spark.table;

import dev.triptych.core.Setting;
import dev.triptych.spark.table.FeatureColumn.Kind;
import dev.triptych.spark.table.FeatureColumn.Rules;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds the numbers that are no measurements: row counters, times, markers and codes. Where the
 * cells allow two readings, the label of the sampled rows decides.
 */
final class NumericColumns {
  /** Spark is slow to plan many categorical columns. */
  private static final int MAX_CODED_COLUMNS = 20;

  private static final int MIN_ROWS_PER_CODE = 3;

  /** The values of an integer column, and what indicators for them gain. */
  private record Codes(FeatureDraft feature, Set<Double> values, double gain) {}

  private NumericColumns() {}

  /**
   * Revises the numeric features, and drops counters.
   *
   * @param isPlain tells the columns to leave as they are
   */
  static void revise(
      List<FeatureDraft> features,
      LabelColumn label,
      ColumnRoles roles,
      Predicate<ProfiledColumn> isPlain) {
    SampleFit fit = new SampleFit(label.column, label.classes);
    if (label.classes.isEmpty() && !isPlain.test(label.column)) {
      checkLabel(label.column, fit);
    }
    List<FeatureDraft> counters = new ArrayList<>();
    List<FeatureDraft> others = new ArrayList<>();
    for (FeatureDraft feature : features) {
      if (feature.kind == Kind.ONE_HOT) {
        fit.addCategories(feature.column.index());
      } else if (feature.kind == Kind.NUMERIC && isPlain.test(feature.column)) {
        fit.addNumber(fit.column(feature.column));
      } else if (feature.kind == Kind.NUMERIC && RowCounters.isCandidate(feature.column, fit)) {
        counters.add(feature);
      } else if (feature.kind == Kind.NUMERIC) {
        others.add(feature);
        separateMarkers(feature, fit);
      }
    }
    boolean isOnlyFeature = features.size() == 1;
    for (FeatureDraft counter : counters) {
      if (RowCounters.isUseless(counter.column, fit, isOnlyFeature)) {
        features.remove(counter);
        roles.dropped.put(counter.column.index(), "row number or ID");
      }
    }
    List<Codes> codes = new ArrayList<>();
    for (FeatureDraft feature : others) {
      String unit = feature.levels.isEmpty() ? NumericDates.detect(feature.column, fit) : null;
      FeatureDraft dates = unit == null ? null : NumericDates.fit(feature.column, unit);
      if (dates != null && dates.date.size() > 0) {
        features.set(features.indexOf(feature), dates);
      } else if (!feature.column.numbers().hasFractions) {
        codes.add(codes(feature, fit));
      }
    }
    // Integers stay numbers, and are categories too where that predicts better.
    codes.stream()
        .filter(each -> each.gain > 0)
        .sorted(Comparator.comparingDouble(Codes::gain).reversed())
        .limit(MAX_CODED_COLUMNS)
        .forEach(each -> each.feature.levels.addAll(each.values));
  }

  /** No feature can stand in for a label, so the user must say what a marker there means. */
  private static void checkLabel(ProfiledColumn label, SampleFit fit) {
    NavigableMap<Double, Double> counts = fit.counts(fit.labels);
    for (double marker : Markers.find(label.numbers(), counts)) {
      label.require(
          !Markers.isNines(marker) || (marker > 0 && counts.getOrDefault(marker, 0.0) < 2),
          "the label %s is far from all others; if it marks a gap, set %s=%s, else list the column in %s",
          Markers.plain(marker),
          Setting.MISSING_VALUES,
          Markers.plain(marker),
          Setting.NUMERIC_COLUMNS);
    }
  }

  /**
   * A far value gets an indicator instead of its number, unless the label shows that it continues
   * the line. That is also right for a cap or a real extreme, whose effect the indicator learns.
   */
  private static void separateMarkers(FeatureDraft feature, SampleFit fit) {
    double[] x = fit.column(feature.column);
    List<Double> far = Markers.find(feature.column.numbers(), fit.counts(x));
    double[] near = Markers.without(x, far);
    List<Double> markers = far.stream().filter(value -> !fit.liesOnLine(x, value, near)).toList();
    double[] numbers = Markers.without(x, markers);
    fit.addNumber(numbers);
    for (double marker : markers) {
      fit.addNumber(Arrays.stream(x).map(value -> value == marker ? 1 : 0).toArray());
    }
    if (!markers.isEmpty()) {
      feature.mean = fit.mean(numbers);
      feature.rules = new Rules(false, Map.of(), markers, feature.rules.readsRanges());
      feature.levels.addAll(markers);
    }
  }

  private static Codes codes(FeatureDraft feature, SampleFit fit) {
    double[] x = Markers.without(fit.column(feature.column), feature.rules.markers());
    NavigableMap<Double, Double> counts = fit.counts(x);
    double numRows = counts.values().stream().mapToDouble(count -> count).sum();
    double maxCodes = Math.min(FeatureFitting.MAX_ONE_HOT, numRows / MIN_ROWS_PER_CODE);
    return counts.size() > 2 && counts.size() <= maxCodes
        ? new Codes(feature, counts.keySet(), fit.gainOfCategories(x))
        : new Codes(feature, Set.of(), 0);
  }
}
