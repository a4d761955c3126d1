package dev.triptych.spark.table;

import dev.triptych.spark.read.InputNotes;
import java.util.Map;

/** Warns of columns that can be read, but probably spoil the model or its test. */
record TableWarnings(ProfiledTable table, InputNotes notes) {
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
