package dev.triptych.spark.table;

import dev.triptych.spark.read.InputNotes;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Warns of columns that can be read, but probably spoil the model or its test. */
record TableWarnings(ProfiledTable table, InputNotes notes) {
  private static final int MAX_WARNINGS = 3;
  private static final int MIN_MARKERS = 3;

  /** Looks for a value such as -999, further from all others than those are from each other. */
  void ofMarkers(Stream<Integer> numeric) {
    numeric
        .flatMap(c -> Stream.of(marker(c, table.numbers(c).min), marker(c, table.numbers(c).max)))
        .flatMap(Optional::stream)
        .limit(MAX_WARNINGS)
        .forEach(notes::warn);
  }

  private Optional<String> marker(int c, double extreme) {
    double[] all = table.profile().sample.numbers(c).toArray();
    double[] others = Arrays.stream(all).filter(x -> x != extreme).sorted().toArray();
    if (extreme == 0
        || all.length - others.length < MIN_MARKERS
        || Arrays.stream(others).distinct().count() <= ColumnProfile.FEW_VALUES) {
      return Optional.empty();
    }
    double low = others[0];
    double high = others[others.length - 1];
    return Math.max(low - extreme, extreme - high) <= high - low
        ? Optional.empty()
        : Optional.of(
            "column %1$s: %2$s is frequent, and far from the other values (about %3$s to %4$s); if it marks a gap, add --missing-values=%2$s"
                .formatted(table.raw().shownName(c), plain(extreme), plain(low), plain(high)));
  }

  private static String plain(double value) {
    return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
  }

  void ofUnixTimes(List<Integer> numeric) {
    List<String> names =
        numeric.stream()
            .filter(c -> UnixTimes.arePlausible(table.numbers(c)))
            .map(table.raw()::shownName)
            .toList();
    if (!names.isEmpty()) {
      notes.warn(
          "these numeric features look like Unix times: %s; to use their hour, weekday and month, list them in --unix-time-columns"
              .formatted(InputNotes.list(names)));
    }
  }

  void ofRandomHoldout(Map<Integer, FeatureColumn> features) {
    features.entrySet().stream()
        .filter(each -> isSortedTime(each.getKey(), each.getValue()))
        .findFirst()
        .ifPresent(
            each ->
                notes.warn(
                    "the rows are sorted by the time in column %s, so a random holdout overstates the quality of forecasts; pass the latest rows as --test instead"
                        .formatted(table.raw().shownName(each.getKey()))));
  }

  private boolean isSortedTime(int c, FeatureColumn feature) {
    boolean isUnixTime = feature.hasUnixTimes() || UnixTimes.arePlausible(table.numbers(c));
    return isUnixTime
        ? table.numbers(c).order.isSorted()
        : feature.kind() == FeatureColumn.Kind.DATE
            && table.column(c).dates.areSorted(feature.date().trainedOrder());
  }
}
