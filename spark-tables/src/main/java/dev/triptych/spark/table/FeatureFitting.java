package dev.triptych.spark.table;

import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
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
  static final int MAX_ONE_HOT = 1000;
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
                            && each.getValue().rules().markers().isEmpty()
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
    List<String> merged = new ArrayList<>();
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
        List<String> written = Spellings.categories(values.values().keySet());
        boolean ignoresCase = ignoresCase(feature, written, roles.categorical().contains(c));
        List<String> categories = folded(written, ignoresCase);
        fitted.put(
            c,
            feature
                .fitted(kind, categories.size(), 0, categories)
                .withRules(CellRules.ofCategories(written, ignoresCase)));
        if (categories.size() < written.size()) {
          merged.add(
              "%s (%s spellings of %s)"
                  .formatted(
                      table.raw().shownName(c),
                      written.size(),
                      InputNotes.count(categories.size(), "value")));
        }
      } else {
        fitted.remove(c);
        Set<String> some = values.values().keySet();
        // Only some values are known, and two codes among the others may differ in case alone.
        boolean ignoresCase =
            !roles.categorical().contains(c)
                && ignoresCase(feature, some, false)
                && 2
                        * some.stream()
                            .filter(value -> StringUtils.containsAny(value, "0123456789"))
                            .count()
                    < some.size();
        Occurrences padded = profile.columns[k].paddedFractions;
        List<String> example =
            Stream.concat(
                    Spellings.categories(some).stream()
                        .filter(Spellings.LEADING_ZERO.asMatchPredicate()),
                    Stream.of(padded.text).filter(text -> !text.isEmpty()))
                .limit(1)
                .toList();
        hashed.put(
            c,
            feature
                .fitted(FeatureColumn.Kind.HASHED, 0, 0, example)
                .withRules(CellRules.ofCategories(List.of(), ignoresCase)));
        numHashedValues += values.count();
      }
    }
    notes.add("Merged", merged);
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

  /** Never merges IDs, nor the values of a column that the user declared as categories. */
  private static boolean ignoresCase(
      FeatureColumn feature, Collection<String> values, boolean isDeclared) {
    return !RowCounters.ID_NAME.matcher(feature.name()).matches()
        && Spellings.ignoresCase(values)
        && !(isDeclared && folded(values, true).size() < folded(values, false).size());
  }

  /** Returns the first spelling of each value, in Unicode's composed form. */
  private static List<String> folded(Collection<String> values, boolean ignoresCase) {
    Set<String> seen = new HashSet<>();
    return values.stream()
        .filter(value -> seen.add(Spellings.folded(value, ignoresCase)))
        .map(value -> Spellings.folded(value, false))
        .toList();
  }
}
