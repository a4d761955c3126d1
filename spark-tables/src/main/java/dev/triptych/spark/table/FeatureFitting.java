package dev.triptych.spark.table;

import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import java.text.Normalizer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.apache.commons.lang3.StringUtils;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/**
 * The categories, words and means of the training rows. One pass with bounded memory replaces a fit
 * of each transformer: {@code StringIndexer} would collect every distinct value on the driver.
 *
 * @param features by column, in the order of the model's features
 */
record FeatureFitting(Map<Integer, FeatureColumn> features, int numHashed) {
  private static final int MAX_ONE_HOT = 1000;
  private static final int MAX_DEFAULT_HASHED = 1 << 18;
  private static final int MIN_ROWS_OF_IDENTIFIER = 20;

  /** Phrases that occur more often than this on average are categories, not free text. */
  private static final int MAX_REPEATS_OF_TEXT = 5;

  /** Completes the features, and adds identifier columns to {@code roles.dropped()}. */
  static FeatureFitting of(
      ProfiledTable table,
      Dataset<Row> trainingRows,
      Map<Integer, FeatureColumn> chosen,
      ColumnRoles roles,
      @Nullable Integer numHashed,
      InputNotes notes) {
    FeatureFitting counted = ofValues(table, trainingRows, chosen, roles, numHashed, notes);
    Map<Integer, FeatureColumn> fitted = new LinkedHashMap<>(counted.features);
    fitted.replaceAll(
        (c, feature) ->
            feature.kind() == FeatureColumn.Kind.TEXT
                ? FeatureColumn.ofText(
                    feature.name(),
                    WordFeatures.fit(trainingRows, table.cleaned(c, feature), numHashed))
                : feature);
    counted.features.forEach(
        (c, feature) -> {
          if (feature.kind() == FeatureColumn.Kind.TAGS) {
            List<String> tags = Tags.fit(trainingRows, table.cleaned(c, feature));
            fitted.put(c, FeatureColumn.ofTags(feature.name(), feature.separator(), tags));
            if (tags.isEmpty()) {
              fitted.remove(c);
              roles.dropped().put(c, "no tag occurs twice");
            }
          }
        });
    return new FeatureFitting(fitted, counted.numHashed);
  }

  private static FeatureFitting ofValues(
      ProfiledTable table,
      Dataset<Row> trainingRows,
      Map<Integer, FeatureColumn> chosen,
      ColumnRoles roles,
      @Nullable Integer numHashed,
      InputNotes notes) {
    List<Map.Entry<Integer, FeatureColumn>> open =
        chosen.entrySet().stream()
            .filter(
                each ->
                    each.getValue().kind().isCategorical()
                        || (each.getValue().kind() == FeatureColumn.Kind.NUMERIC
                            && table.column(each.getKey()).missing.count > 0))
            .toList();
    if (open.isEmpty()) {
      return new FeatureFitting(chosen, 0);
    }
    Dataset<Row> cleaned =
        trainingRows.select(
            open.stream()
                .map(
                    each ->
                        each.getValue().kind().isCategorical()
                            ? table
                                .written(each.getKey(), each.getValue().inUtc())
                                .as(RawTable.column(each.getKey()))
                            : functions.col(RawTable.column(each.getKey())))
                .toArray(Column[]::new));
    RawTable training = RawTable.of(table.raw().name(), cleaned);
    TableProfile profile =
        TableProfile.of(
            training,
            table.cells(),
            k ->
                open.get(k).getValue().kind().isCategorical()
                    ? MAX_ONE_HOT
                    : ColumnProfile.FEW_VALUES,
            -1);
    ProfiledTable counted =
        new ProfiledTable(training, profile, table.cells(), table.decimal(), null);

    Map<Integer, FeatureColumn> fitted = new LinkedHashMap<>(chosen);
    Map<Integer, FeatureColumn> hashed = new LinkedHashMap<>();
    long numHashedValues = 0;
    for (int k = 0; k < open.size(); k++) {
      int c = open.get(k).getKey();
      FeatureColumn feature = open.get(k).getValue();
      FeatureColumn.Kind kind = feature.kind();
      DistinctValues values = profile.columns[k].values;
      String separator =
          roles.categorical().contains(c) ? null : Tags.separator(values.values().keySet());
      if (kind == FeatureColumn.Kind.NUMERIC) {
        fitted.put(
            c,
            feature.fitted(
                kind,
                1,
                counted.numbers(k).mean(),
                values.values().keySet().stream().sorted().toList()));
      } else if (separator != null) {
        fitted.put(c, FeatureColumn.ofTags(feature.name(), separator, List.of()));
      } else if (!roles.categorical().contains(c)
          && isFreeText(table, c, values, profile.numRows)) {
        fitted.put(c, FeatureColumn.ofText(feature.name(), Words.NONE));
      } else if (!roles.categorical().contains(c)
          && profile.numRows >= MIN_ROWS_OF_IDENTIFIER
          && values.count() >= 0.98 * profile.numRows) {
        fitted.remove(c);
        roles.dropped().put(c, "a different value in nearly every row");
      } else if (values.isExact()) {
        List<String> categories =
            Spellings.categories(table.raw().shownName(c), values.values().keySet(), notes);
        fitted.put(c, feature.fitted(kind, categories.size(), 0, categories));
        warnOfSuspectValues(table.raw().shownName(c), values.values(), notes);
      } else {
        fitted.remove(c);
        Spellings.warnIfMerged(
            table.raw().shownName(c), values.values().keySet(), Spellings.BY_VALUE::apply, notes);
        hashed.put(c, feature.fitted(FeatureColumn.Kind.HASHED, 0, 0, List.of()));
        numHashedValues += values.count();
      }
    }
    fitted.putAll(hashed);
    int roomy = (int) Math.min(MAX_DEFAULT_HASHED, Long.highestOneBit(8 * numHashedValues));
    return new FeatureFitting(fitted, hashed.isEmpty() || numHashed == null ? roomy : numHashed);
  }

  private static boolean isFreeText(
      ProfiledTable table, int c, DistinctValues values, long numRows) {
    double numPresent =
        (double) numRows * (double) table.column(c).numPresent / (double) table.profile().numRows;
    boolean areTitles =
        2.0 * (double) values.count() > numPresent
            && WordFeatures.recurIn(values.values().keySet());
    return (table.column(c).hasManyWords() || areTitles)
        && values.count() > ColumnProfile.FEW_VALUES
        && (double) values.count()
            >= Math.min(numPresent / MAX_REPEATS_OF_TEXT, MAX_DEFAULT_HASHED);
  }

  private static void warnOfSuspectValues(
      String column, Map<String, Occurrences> values, InputNotes notes) {
    Map<String, String> spellings = new HashMap<>();
    for (Map.Entry<String, Occurrences> each : new TreeMap<>(values).entrySet()) {
      String value = each.getKey();
      String folded =
          StringUtils.stripEnd(
              Normalizer.normalize(value, Normalizer.Form.NFKC).toLowerCase(Locale.ROOT), ".");
      String similar = spellings.put(folded, value);
      String problem =
          similar != null && value.length() > 1
              ? "and "
                  + InputNotes.quoted(similar)
                  + " are separate categories; unify them if they mean the same"
              : each.getValue().count == 1 && folded.matches("(grand )?totals?:?")
                  ? "occurs once; if that is a row of totals, remove it"
                  : null;
      if (problem != null) {
        notes.warn("column %s: %s %s".formatted(column, InputNotes.quoted(value), problem));
        return;
      }
    }
  }
}
