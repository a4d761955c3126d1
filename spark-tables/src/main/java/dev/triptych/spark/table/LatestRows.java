package dev.triptych.spark.table;

import dev.triptych.core.Setting;
import dev.triptych.spark.read.Holdout;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.InternalRows;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.table.FeatureColumn.Kind;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/**
 * Holds out the latest rows of a table that is sorted by time, because random ones overstate the
 * quality of forecasts. Rows with the same time stay together, and those without one are trained
 * on.
 */
final class LatestRows {
  /** The split falls between periods of at most a day. Their counts are collected. */
  private static final double MIN_PERIODS = 10_000;

  private LatestRows() {}

  /** Splits the rows by time if they are sorted by one of the features, and else at random. */
  static Holdout.Parts<RawTable> split(
      Holdout holdout, RawTable rows, List<FeatureDraft> features, InputNotes notes) {
    return features.stream()
        .filter(
            feature -> !holdout.isAlwaysRandom() && feature.kind == Kind.DATE && isSorted(feature))
        .findFirst()
        .map(time -> split(rows, time, holdout.share(), notes))
        .orElseGet(() -> holdout.split(rows));
  }

  private static boolean isSorted(FeatureDraft time) {
    return time.unit.isEmpty()
        ? time.column.profile().dates.areSorted(time.date.trainedOrder())
        : time.column.numbers().order.isSorted();
  }

  /** Returns null if all rows are in one period. Runs a Spark job. */
  private static Holdout.@Nullable Parts<RawTable> split(
      RawTable rows, FeatureDraft time, double share, InputNotes notes) {
    double seconds = Math.min(86_400, Math.max(1, 2 * time.date.halfSpan() / MIN_PERIODS));
    Column period =
        functions.coalesce(
            functions.floor(time.cleaned().divide(seconds)), functions.lit(Long.MIN_VALUE));
    SortedMap<Long, Long> counts =
        new TreeMap<>(
            InternalRows.of(rows.records().select(period))
                .map(row -> row.getLong(0))
                .countByValue());
    long numLater = counts.values().stream().mapToLong(Long::longValue).sum();
    double wanted = share * (double) numLater;
    Long start = null;
    for (Map.Entry<Long, Long> each : counts.headMap(counts.lastKey()).entrySet()) {
      if (start != null && (double) numLater - (double) each.getValue() / 2 < wanted) {
        break;
      }
      numLater -= each.getValue();
      start = each.getKey() + 1;
    }
    if (start == null) {
      return null;
    }
    notes.add(
        "Holdout",
        "the latest rows by column %s, which is sorted; %s overrides this"
            .formatted(time.column.shownName(), Setting.RANDOM_HOLDOUT));
    return new Holdout.Parts<>(
        rows.withRecords(rows.records().filter(period.lt(start))),
        rows.withRecords(rows.records().filter(period.geq(start))));
  }
}
