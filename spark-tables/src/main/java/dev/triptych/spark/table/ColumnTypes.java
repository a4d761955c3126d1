package dev.triptych.spark.table;

import dev.triptych.spark.read.DateOrder;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.table.TableProfile.Shape;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.spark.sql.types.TimestampNTZType;
import org.apache.spark.sql.types.TimestampType;
import org.jspecify.annotations.Nullable;

/** Decides from a table's profile which columns are numbers, categories, dates or useless. */
final class ColumnTypes {
  private static final Pattern COUNTER_NAME = Pattern.compile("index|level_0|X");
  private static final Pattern ID_NAME = Pattern.compile("(?i:(.*[-_ ])?id)|.*[a-z]I[dD]");

  private ColumnTypes() {}

  /**
   * Returns the features by column, and adds the other columns to {@code roles.dropped()}.
   * Categories and undeclared free text are all one-hot here; {@link FeatureFitting} completes
   * them.
   */
  static Map<Integer, FeatureColumn> choose(
      ProfiledTable table, ColumnRoles roles, InputNotes notes) {
    Map<Integer, FeatureColumn> features = new LinkedHashMap<>();
    for (int c : roles.features(table.raw())) {
      String name = table.raw().names().get(c);
      String reason = roles.categorical().contains(c) ? null : reasonToDrop(table, c);
      if (Tags.isArray(table.raw().type(c)) && !roles.categorical().contains(c)) {
        features.put(c, FeatureColumn.ofTags(name, "", List.of()));
      } else if (reason != null) {
        roles.dropped().put(c, reason);
      } else if (roles.times().contains(c)) {
        FeatureColumn times = UnixTimes.feature(table, c);
        if (times.size() == 0) {
          roles.dropped().put(c, "dates that do not vary");
        } else {
          features.put(c, times);
        }
      } else if (roles.text().contains(c)) {
        table.requireType(c, table.shape(c) == Shape.TEXT, "text for --text-columns");
        features.put(c, FeatureColumn.ofText(name, Words.NONE));
      } else if (!roles.categorical().contains(c)
          && (table.shape(c) == Shape.DATE || table.column(c).dates.areMostCells())) {
        DateOrder order =
            table.column(c).dates.ambiguous.count == 0 ? null : table.dateOrder(c, null);
        DateParts parts = table.column(c).dates.parts(order);
        if (!table.checkDates(c, order, notes)) {
          roles.dropped().put(c, "ambiguous dates");
        } else if (parts.size() == 0) {
          roles.dropped().put(c, "dates that do not vary");
        } else {
          DateProfile dates = table.column(c).dates;
          boolean inUtc =
              table.raw().type(c) instanceof TimestampType
                  || dates.zones.contains(DateSpelling.Zone.OFFSET);
          // PySpark makes instants of local times in the session's zone or, without Arrow, the
          // system's.
          boolean refusesInstants =
              table.raw().type(c) instanceof TimestampNTZType || dates.hasUnclearZones();
          features.put(c, FeatureColumn.ofDates(name, parts, inUtc, refusesInstants));
        }
      } else if (roles.categorical().contains(c)
          || (table.shape(c) == Shape.TEXT && !table.column(c).looksNumeric())) {
        table.requireType(
            c, !table.shape(c).isMultivalued(), "single values for --categorical-columns");
        boolean inUtc = table.raw().type(c) instanceof TimestampType;
        features.put(
            c, new FeatureColumn(name, FeatureColumn.Kind.ONE_HOT, 0, 0, List.of(), inUtc));
      } else if (table.shape(c).isMultivalued()) {
        features.put(
            c,
            FeatureColumn.of(
                name,
                table.shape(c) == Shape.ARRAY
                    ? FeatureColumn.Kind.ARRAY
                    : FeatureColumn.Kind.VECTOR,
                table.requireVectors(c)));
      } else {
        table.requireNumbers(
            c,
            "repair the cell, or use --missing-values, --categorical-columns or --ignore-columns");
        features.put(
            c, FeatureColumn.ofNumbers(name, table.numbers(c).mean(), table.column(c).unit()));
      }
    }
    List<String> ids =
        features.keySet().stream()
            .filter(
                c -> Objects.requireNonNull(features.get(c)).kind() == FeatureColumn.Kind.NUMERIC)
            .filter(
                c ->
                    countsRows(table, c)
                        || (ID_NAME.matcher(table.raw().names().get(c)).matches()
                            && !table.numbers(c).hasFractions))
            .map(table.raw()::shownName)
            .toList();
    if (!ids.isEmpty()) {
      notes.warn(
          "these numeric features look like identifiers: %s; if they are, use --ignore-columns or --categorical-columns"
              .formatted(InputNotes.list(ids)));
    }
    return features;
  }

  private static @Nullable String reasonToDrop(ProfiledTable table, int c) {
    ColumnProfile column = table.column(c);
    if (table.shape(c) == Shape.OTHER) {
      return "type " + table.raw().type(c).typeName();
    }
    if (column.numPresent == 0) {
      return "empty";
    }
    return isNamedIndex(table, c) ? "row index" : null;
  }

  /** Recognizes an index that pandas' reset_index or R's read.csv turned into a named column. */
  static boolean isNamedIndex(ProfiledTable table, int c) {
    return COUNTER_NAME.matcher(table.raw().names().get(c)).matches()
        && table.raw().width() > 2
        && countsRows(table, c);
  }

  private static boolean countsRows(ProfiledTable table, int c) {
    ColumnProfile.Numbers numbers = table.numbers(c);
    long n = table.profile().numRows;
    return n > ColumnProfile.FEW_VALUES
        && numbers.count == n
        && !numbers.hasFractions
        && (numbers.min == 0 || numbers.min == 1)
        && numbers.max - numbers.min == n - 1.0
        && Math.abs(numbers.sum / n - (numbers.min + numbers.max) / 2) < 1e-9 * n;
  }
}
