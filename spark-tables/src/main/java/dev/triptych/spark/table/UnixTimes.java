package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import java.util.List;
import java.util.stream.DoubleStream;

/** Reads numbers as the time since 1970. */
final class UnixTimes {
  private static final List<String> UNITS = List.of("s", "ms", "us", "ns");

  // The years 1995 and 2040.
  private static final double EARLIEST = 7.9e8;
  private static final double LATEST = 2.2e9;

  private UnixTimes() {}

  /** Returns the largest unit in which all times are before about the year 5000. */
  private static String unit(ColumnProfile.Numbers numbers) {
    double largest = Math.max(-numbers.min, numbers.max);
    return UNITS.stream().filter(unit -> largest / perSecond(unit) < 1e11).findFirst().orElse("ns");
  }

  static double perSecond(String unit) {
    return Math.pow(1000, UNITS.indexOf(unit));
  }

  static boolean arePlausible(ColumnProfile.Numbers numbers) {
    double perSecond = perSecond(unit(numbers));
    return numbers.invalid.count == 0
        && numbers.count > 0
        && numbers.min >= EARLIEST * perSecond
        && numbers.max <= LATEST * perSecond;
  }

  /** Returns the feature, with the parts that vary in the table's sample. */
  static FeatureColumn feature(ProfiledTable table, int c) {
    table.requireNumbers(c, "repair the cell; dates in other spellings need no option");
    ColumnProfile.Numbers numbers = table.numbers(c);
    table.requireType(c, Math.max(-numbers.min, numbers.max) < 1e20, "Unix times below 1e20");
    String unit = unit(numbers);
    DateParts parts =
        DateProfile.partsOf(
            DoubleStream.concat(
                    DoubleStream.of(numbers.min, numbers.max), table.profile().sample.numbers(c))
                .mapToLong(time -> (long) (time / perSecond(unit))));
    return new FeatureColumn(
        table.raw().names().get(c),
        FeatureColumn.Kind.DATE,
        parts.size(),
        0,
        List.of(),
        true,
        unit,
        parts,
        Words.NONE);
  }

  /** Checks a column to predict, in which another unit would silently give other dates. */
  static void check(ProfiledTable table, int c, FeatureColumn feature) {
    table.requireNumbers(c, "use Unix times as in the training data");
    String unit = unit(table.numbers(c));
    require(
        !arePlausible(table.numbers(c)) || unit.equals(feature.unit()),
        "%s: column %s: expected Unix times in %s as in the training data, got %s; convert them",
        table.raw().name(),
        table.raw().shownName(c),
        feature.unit(),
        unit);
  }

  /** Returns SQL for the seconds of a served column, given SQL for its numbers. */
  static String sql(FeatureColumn feature, String number) {
    return "if(typeof(%s) RLIKE '^(date|time)', raise_error(%s), (%s) / %sD)"
        .formatted(
            CleaningSql.identifier(feature),
            CleaningSql.literal(
                "column %s: expected Unix times in %s".formatted(feature.name(), feature.unit())),
            number,
            perSecond(feature.unit()));
  }
}
