package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.LibsvmParser;
import dev.triptych.spark.read.Cells;
import dev.triptych.spark.read.DecimalMark;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.read.ReadOptions.DateOrder;
import dev.triptych.spark.table.TableProfile.Shape;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.apache.commons.lang3.ObjectUtils;
import org.apache.commons.lang3.StringUtils;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.jspecify.annotations.Nullable;

/** A table whose cells have all been seen, so that a bad one can be reported with its row. */
record ProfiledTable(
    RawTable raw,
    TableProfile profile,
    Cells cells,
    DecimalMark decimal,
    @Nullable DateOrder requestedOrder) {
  /**
   * Profiles a table and settles its decimal mark.
   *
   * @param maxValues as in {@link TableProfile#of}, like {@code label}
   * @param doubtsPoints whether 1.234 is ambiguous too, as after training with decimal commas
   */
  static ProfiledTable of(
      RawTable raw,
      Cells cells,
      IntUnaryOperator maxValues,
      int label,
      ReadOptions options,
      boolean doubtsPoints) {
    TableProfile profile = TableProfile.of(raw, cells, maxValues, label);
    DecimalMark requested = options.decimal();
    int[] numeric =
        IntStream.range(0, raw.width())
            .filter(c -> Shape.of(raw.type(c)) == Shape.TEXT && profile.columns[c].looksNumeric())
            .toArray();
    long evidenceOfComma =
        Arrays.stream(numeric)
            .mapToObj(c -> profile.columns[c].digits())
            .mapToLong(column -> column.withComma.count - column.withPoint.count)
            .sum();
    DecimalMark decimal =
        requested != null
            ? requested
            : evidenceOfComma > 0
                ? DecimalMark.COMMA
                : evidenceOfComma < 0 ? DecimalMark.POINT : null;
    ProfiledTable table =
        new ProfiledTable(
            raw,
            profile,
            cells,
            decimal == null ? DecimalMark.POINT : decimal,
            options.dateOrder());
    if (decimal == null) {
      for (int c : numeric) {
        table.reject(
            c,
            profile.columns[c].digits().ambiguous,
            "an unambiguous number",
            "set --decimal comma, or --decimal point if commas group thousands");
        if (doubtsPoints) {
          table.reject(
              c,
              profile.columns[c].digits().ambiguousPoints,
              "an unambiguous number",
              "set --decimal point, or --decimal comma if points group thousands");
        }
      }
    }
    return table;
  }

  ColumnProfile column(int c) {
    return profile.columns[c];
  }

  Shape shape(int c) {
    return Shape.of(raw.type(c));
  }

  ColumnProfile.Numbers numbers(int c) {
    return shape(c) == Shape.TEXT && decimal == DecimalMark.COMMA
        ? column(c).digits().withComma
        : column(c).digits().withPoint;
  }

  /** Returns a cell of a profiled row, or NaN if it is no number. */
  double number(LabeledSample.Entry row, int c) {
    return shape(c) == Shape.TEXT && decimal == DecimalMark.COMMA
        ? row.withComma[c]
        : row.withPoint[c];
  }

  NumberReader numberReader() {
    return new NumberReader(cells, decimal);
  }

  /** Returns the order of day and month: by the option, else the cells, else the training data. */
  @Nullable DateOrder dateOrder(int c, @Nullable DateOrder trained) {
    DateProfile dates = column(c).dates;
    return ObjectUtils.firstNonNull(
        requestedOrder, dates.evidentOrder(), trained, dates.monthlyOrder());
  }

  /** Rejects dates of an unknown order. Cells that are no dates are gaps, unless most are. */
  void checkDates(int c, @Nullable DateOrder order, InputNotes notes) {
    DateProfile dates = column(c).dates;
    if (order == null) {
      reject(c, dates.ambiguous, "an unambiguous date", "set --date-order dmy or --date-order mdy");
    }
    Occurrences bad = new Occurrences().merge(dates.unreadable).merge(dates.misfits(order));
    if (2 * bad.count > column(c).numPresent) {
      reject(c, bad, "a date", "write the dates as year-month-day, or check --date-order");
    } else if (bad.count > 0) {
      notes.warn(
          complaint(
              c,
              bad,
              "a date",
              "treating %s as missing%s"
                  .formatted(
                      InputNotes.count(bad.count, "such cell"),
                      dates.misfits(order).count > 0 ? "; check --date-order" : "")));
    }
  }

  String description() {
    return raw.description() + (decimal == DecimalMark.COMMA ? ", decimal comma" : "");
  }

  /** Throws for the first of these cells, if there is any. */
  void reject(int c, Occurrences bad, String expected, String wayOut) {
    if (bad.count > 0) {
      throw new InvalidInputException(complaint(c, bad, expected, wayOut));
    }
  }

  private String complaint(int c, Occurrences bad, String expected, String wayOut) {
    return "%s: column %s: expected %s, got %s; %s"
        .formatted(
            profile.place(raw, bad),
            raw.shownName(c),
            expected,
            bad.text.isEmpty() ? "no value" : InputNotes.quoted(bad.text),
            wayOut);
  }

  void requireType(int c, boolean condition, String expected) {
    require(
        condition,
        "%s: column %s: expected %s, got %s",
        raw.name(),
        raw.shownName(c),
        expected,
        StringUtils.abbreviate(raw.type(c).catalogString(), 60));
  }

  /** Checks that each cell is a number or missing. */
  void requireNumbers(int c, String wayOut) {
    requireNumbers(c, false, wayOut);
  }

  void requireNumbers(int c, boolean allowsRanges, String wayOut) {
    requireType(c, shape(c) == Shape.TEXT || shape(c) == Shape.NUMBER, "numbers");
    column(c).byUnit.entrySet().stream()
        .filter(each -> 2 * each.getValue().count >= column(c).numPresent)
        .min(Map.Entry.comparingByValue(Occurrences.BY_POSITION))
        .ifPresent(usual -> requireUnit(c, usual.getKey(), true, "like the other cells", wayOut));
    Occurrences bad = allowsRanges ? numbers(c).unreadable : numbers(c).invalid;
    reject(
        c,
        bad,
        LibsvmParser.expected(decimal.parse(bad.text), "expected a finite number")
            .substring("expected ".length()),
        wayOut);
  }

  /** Rejects cells with another unit and, if {@code isStrict}, those without one. */
  void requireUnit(int c, String unit, boolean isStrict, String reason, String wayOut) {
    Occurrences others =
        new Occurrences().merge(isStrict ? column(c).withoutUnit : new Occurrences());
    column(c).byUnit.entrySet().stream()
        .filter(each -> !each.getKey().equals(unit))
        .forEach(each -> others.merge(each.getValue()));
    reject(
        c,
        others,
        ("a number " + (unit.isEmpty() ? "without a unit" : "in " + unit) + " " + reason).strip(),
        wayOut);
  }

  /** Checks a column of weights, which has no gaps and no negative numbers. */
  void requireFactors(int c, String what, String wayOut) {
    requireNumbers(c, wayOut);
    reject(c, column(c).missing, what, wayOut);
    reject(c, numbers(c).negative, what + " of at least 0", wayOut);
  }

  /** Checks an array or vector column, and returns its length. */
  int requireVectors(int c) {
    requireType(c, shape(c).isMultivalued(), "arrays or vectors of numbers");
    String wayOut = "repair the row, or list the column in --ignore-columns";
    reject(c, column(c).missing, "a vector", wayOut);
    reject(c, column(c).withPoint.invalid, "finite numbers", wayOut);
    List<Occurrences> lengths =
        column(c).values.values().values().stream().sorted(Occurrences.BY_POSITION).toList();
    if (lengths.size() > 1) {
      reject(c, lengths.get(1), "the length " + lengths.get(0).text, wayOut);
    }
    return Integer.parseInt(lengths.get(0).text);
  }

  /** Returns a checked numeric column as doubles, null where a value is missing. */
  Column number(int c) {
    boolean isPlain =
        shape(c) != Shape.TEXT || (!column(c).needsCleaning && decimal == DecimalMark.POINT);
    Column input = functions.col(RawTable.column(c));
    if (isPlain && column(c).missing.count == 0) {
      return input.cast("double");
    }
    if (isPlain && cells.markers().equals(Cells.MISSING)) {
      return functions.nanvl(input.try_cast("double"), functions.lit(null));
    }
    return functions.expr(numberSql(c));
  }

  private String numberSql(int c) {
    return CleaningSql.number(
        RawTable.column(c), decimal, cells, column(c).unit(), numbers(c).numRanges() > 0);
  }

  /** Returns the values from which {@link Spellings} makes categories. */
  Column written(int c, boolean inUtc) {
    return isString(c)
        ? new CategoryReader(cells, null, CellRules.NONE).read(RawTable.column(c))
        : functions.expr(CleaningSql.written(RawTable.column(c), cells, inUtc));
  }

  /** A string type with a collation compares differently. */
  private boolean isString(int c) {
    return raw.type(c).equals(DataTypes.StringType);
  }

  /** Returns a column in the form that the transformer of this feature takes. */
  Column cleaned(int c, FeatureColumn feature) {
    return switch (feature.kind()) {
      case NUMERIC, INTEGER_ID -> number(c);
      case LEVELS -> functions.concat_ws("", number(c).plus(0.0).cast("string"));
      case ARRAY, VECTOR ->
          shape(c) == Shape.ARRAY
              ? functions.col(RawTable.column(c)).cast("array<double>")
              : functions.col(RawTable.column(c));
      case ONE_HOT, HASHED, TEXT_ID ->
          isString(c)
              ? new CategoryReader(cells, Spellings.of(feature.categories()), feature.rules())
                  .read(RawTable.column(c))
              : functions.expr(CleaningSql.category(RawTable.column(c), cells, feature));
      case TEXT -> functions.expr(CleaningSql.words(RawTable.column(c)));
      case TAGS ->
          functions.expr(
              Tags.sql(
                  RawTable.column(c),
                  Tags.isArray(raw.type(c))
                      ? ""
                      : StringUtils.defaultIfEmpty(feature.separator(), "|")));
      case DATE ->
          DigitDates.isUnit(feature.unit())
              ? functions.expr(DigitDates.sql(numberSql(c), feature.unit()))
              : feature.hasUnixTimes()
                  ? number(c).divide(UnixTimes.perSecond(feature.unit()))
                  : functions.expr(
                      CleaningSql.date(
                          RawTable.column(c), dateOrder(c, feature.date().trainedOrder()), true));
    };
  }
}
