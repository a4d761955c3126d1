package dev.triptych.spark.table;

import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.ReadOptions.DateOrder;
import dev.triptych.spark.table.TableProfile.Shape;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.spark.sql.types.TimestampNTZType;
import org.apache.spark.sql.types.TimestampType;
import org.jspecify.annotations.Nullable;

/** Decides from a table's profile which columns are numbers, categories, dates or useless. */
final class ColumnTypes {
  private ColumnTypes() {}

  /**
   * Returns the features by column, and adds the other columns to {@code roles.dropped()}.
   * Categories and undeclared free text are all one-hot here; {@link FeatureFitting} completes
   * them.
   *
   * @param numeric the columns that the user declared as numbers
   */
  static Map<Integer, FeatureColumn> choose(
      ProfiledTable table, ColumnRoles roles, Set<Integer> numeric, InputNotes notes) {
    Map<Integer, FeatureColumn> features = new LinkedHashMap<>();
    for (int c : roles.features(table.raw())) {
      String name = table.raw().names().get(c);
      String reason =
          roles.categorical().contains(c) ? null : reasonToDrop(table, c, numeric.contains(c));
      if (Tags.isArray(table.raw().type(c)) && !roles.categorical().contains(c)) {
        features.put(c, FeatureColumn.ofTags(name, "", List.of()));
      } else if (reason != null) {
        roles.dropped().put(c, reason);
      } else if (numeric.contains(c)) {
        features.put(c, numbers(table, c));
      } else if (roles.times().contains(c)) {
        FeatureColumn times = UnixTimes.feature(table, c, UnixTimes.unit(table.numbers(c)));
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
        table.reject(
            c,
            table.column(c).dates.misfits(order),
            "one order of day and month",
            "repair the cell, or check --date-order");
        table.checkDates(c, order, notes);
        if (parts.size() == 0) {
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
          features.put(c, FeatureColumn.ofDates(name, parts, "", inUtc, refusesInstants));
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
        features.put(c, numbers(table, c));
      }
    }
    return features;
  }

  private static FeatureColumn numbers(ProfiledTable table, int c) {
    table.requireNumbers(
        c,
        true,
        "repair the cell, or use --missing-values, --categorical-columns or --ignore-columns");
    ColumnProfile.Numbers numbers = table.numbers(c);
    return FeatureColumn.ofNumbers(
        table.raw().names().get(c),
        numbers.mean(),
        table.column(c).unit(),
        numbers.numRanges() > 0);
  }

  private static @Nullable String reasonToDrop(ProfiledTable table, int c, boolean isNumeric) {
    if (table.shape(c) == Shape.OTHER) {
      return "type " + table.raw().type(c).typeName();
    }
    if (table.column(c).numPresent == 0) {
      return "empty";
    }
    return !isNumeric && RowCounters.isNamedIndex(table, c) ? "row index" : null;
  }
}
