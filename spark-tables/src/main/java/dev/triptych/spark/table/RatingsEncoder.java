package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.Cells;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.table.TableProfile.Shape;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.ml.Transformer;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/**
 * Turns tables of users, items and optional ratings into numbers. Without ratings, each row has 1.
 */
public record RatingsEncoder(ReadOptions reading, ColumnOptions columns, InputNotes notes) {
  /**
   * The rows are those of {@link TableEncoder.Encoded}, with user and item as features.
   *
   * @param ids the training rows' {@code user} and {@code item}, and as they were written, {@code
   *     userName} and {@code itemName}
   */
  public record Encoded(
      InputSchema schema, Dataset<Row> training, @Nullable Dataset<Row> test, Dataset<Row> ids) {}

  /** A checked table, and its complete rows. */
  private record Checked(ProfiledTable table, ColumnRoles roles, Column label, Dataset<Row> rows) {
    Column id(int side, FeatureColumn feature) {
      return table.cleaned(roles.ids().get(side), feature);
    }

    List<String> distinctIds(int side) {
      Column id = table.written(roles.ids().get(side), false);
      return rows.select(id).distinct().as(Encoders.STRING()).collectAsList();
    }

    MatchedTable matched(InputSchema schema) {
      return new MatchedTable(table, schema, roles.ids(), roles.label(), -1);
    }

    Dataset<Row> encoded(InputSchema schema) {
      return matched(schema).encode(rows, label, functions.lit(1.0), -1);
    }
  }

  /** Returns the names that identify a header row. */
  public List<String> expectedNames() {
    return ListUtils.union(columns.expectedNames(), IdColumns.HEADER_WORDS);
  }

  /**
   * Encodes a table and any test table. Textual IDs that only the latter has get numbers too.
   *
   * @param isImplicit what the user has said about the feedback, or null
   */
  public Encoded fit(RawTable raw, @Nullable RawTable testRaw, @Nullable Boolean isImplicit) {
    ColumnRoles guessed = ColumnRoles.of(raw, columns, true);
    List<Integer> others =
        guessed.label() >= 0 || Boolean.TRUE.equals(isImplicit)
            ? List.of()
            : IdColumns.withoutEventDetails(
                raw,
                guessed.dropped().keySet().stream()
                    .filter(c -> ColumnRoles.UNUSED.equals(guessed.dropped().get(c)))
                    .toList());
    ProfiledTable table =
        profiled(raw, c -> c == guessed.label() || guessed.ids().contains(c) || others.contains(c));
    ColumnRoles known = withoutTimesAsRatings(table, guessed);
    IdColumns.checkGuesses(table, columns, known);
    ColumnRoles roles = withUnnamedRatings(table, known, others, isImplicit != null);
    Checked training = checked(table, roles);
    Checked test = null;
    if (testRaw != null) {
      ColumnRoles same = sameRoles(training, testRaw);
      test = checked(profiled(testRaw, same), same);
    }
    List<Checked> both = test == null ? List.of(training) : List.of(training, test);
    InputSchema schema =
        new InputSchema(
            raw.names(),
            raw.hasHeader(),
            roles.label() < 0 ? "" : raw.names().get(roles.label()),
            List.of(),
            List.of(feature(both, 0), feature(both, 1)),
            0,
            training.table.decimal(),
            reading.missingValues(),
            1,
            "",
            raw.notation());
    TableSummary.describe(training.matched(schema), roles, LabelKind.REAL, notes);
    return new Encoded(
        schema,
        training.encoded(schema),
        test == null ? null : test.encoded(schema),
        ids(training, schema));
  }

  /** Matches by name, or by position if either table has no header. */
  private ColumnRoles sameRoles(Checked training, RawTable test) {
    RawTable raw = training.table.raw();
    IntFunction<String> name =
        c ->
            raw.hasHeader() && test.hasHeader()
                ? raw.names().get(c)
                : c < test.width() ? test.names().get(c) : String.valueOf(c + 1);
    int label = training.roles.label();
    return new ColumnRoles(
        label < 0 ? -1 : ColumnRoles.find(test, name.apply(label), "--label-column"),
        -1,
        -1,
        Map.of(),
        Set.of(),
        Set.of(),
        Set.of(),
        List.of(
            ColumnRoles.find(test, name.apply(training.roles.ids().get(0)), "--user-column"),
            ColumnRoles.find(test, name.apply(training.roles.ids().get(1)), "--item-column")));
  }

  /** Without a header, the third column is the rating only by a guess. */
  private ColumnRoles withoutTimesAsRatings(ProfiledTable table, ColumnRoles roles) {
    int c = roles.label();
    if (c < 0 || columns.label() != null || table.raw().hasHeader() || !holdsTimes(table, c)) {
      return roles;
    }
    roles.dropped().put(c, "times");
    return withLabel(roles, -1);
  }

  /** Numbers of an unknown name may be prices, so they are ratings only if some are expected. */
  private static ColumnRoles withUnnamedRatings(
      ProfiledTable table, ColumnRoles roles, List<Integer> others, boolean expectsRatings) {
    List<Integer> numeric =
        others.stream()
            .filter(c -> table.column(c).looksNumeric() && !holdsTimes(table, c))
            .filter(c -> table.numbers(c).min < table.numbers(c).max)
            .toList();
    require(
        numeric.size() <= (expectsRatings ? 1 : 0),
        "%s: cannot tell whether these columns hold ratings: %s; set --feedback explicit for ratings or --feedback implicit for events, and name any ratings or counts with --label-column",
        table.raw().name(),
        InputNotes.list(numeric.stream().map(table.raw()::shownName).toList()));
    numeric.forEach(roles.dropped()::remove);
    return numeric.isEmpty() ? roles : withLabel(roles, numeric.get(0));
  }

  private static boolean holdsTimes(ProfiledTable table, int c) {
    return table.column(c).dates.areMostCells() || UnixTimes.arePlausible(table.numbers(c));
  }

  private static ColumnRoles withLabel(ColumnRoles roles, int c) {
    return new ColumnRoles(c, -1, -1, roles.dropped(), Set.of(), Set.of(), Set.of(), roles.ids());
  }

  private Checked checked(ProfiledTable table, ColumnRoles roles) {
    Column encoded = functions.lit(1.0);
    Dataset<Row> rows = table.raw().rows();
    if (roles.label() >= 0) {
      LabelColumn label = new LabelColumn(table, roles.label());
      encoded = label.encoded(List.of(), LabelKind.REAL);
      label.noteMissing(List.of(), notes);
      rows = label.labeled(rows, encoded);
    }
    for (int c : roles.ids()) {
      rows = withIds(table, c, rows);
    }
    return new Checked(table, roles, encoded, rows);
  }

  private ProfiledTable profiled(RawTable raw, ColumnRoles roles) {
    return profiled(raw, c -> c == roles.label() || roles.ids().contains(c));
  }

  private ProfiledTable profiled(RawTable raw, IntPredicate isUsed) {
    return ProfiledTable.of(
        raw,
        new Cells(reading.missingValues()),
        c -> isUsed.test(c) ? ColumnProfile.FEW_VALUES : 0,
        -1,
        reading,
        false);
  }

  /** Checks a column of IDs, and leaves out the rows without one. */
  private Dataset<Row> withIds(ProfiledTable table, int c, Dataset<Row> rows) {
    RawTable raw = table.raw();
    table.requireType(c, table.shape(c) == Shape.TEXT || table.shape(c) == Shape.NUMBER, "ids");
    require(
        table.column(c).numPresent > 0,
        "%s: column %s: expected ids, got only missing values; choose another column",
        raw.name(),
        raw.shownName(c));
    Occurrences missing = table.column(c).missing;
    if (missing.count == 0) {
      return rows;
    }
    notes.add(
        "Left out",
        "%s of %s without an id in column %s"
            .formatted(InputNotes.count(missing.count, "row"), raw.name(), raw.shownName(c)));
    return rows.filter(
        functions
            .expr(CleaningSql.category(RawTable.column(c), table.cells(), false))
            .notEqual(CleaningSql.MISSING_CATEGORY));
  }

  private FeatureColumn feature(List<Checked> tables, int side) {
    Checked first = tables.get(0);
    int c = first.roles.ids().get(side);
    String name = first.table.raw().names().get(c);
    if (tables.stream().allMatch(each -> areIntegers(each.table, each.roles.ids().get(side)))
        && !differInZeros(first, c)) {
      return FeatureColumn.of(name, FeatureColumn.Kind.INTEGER_ID, 1);
    }
    List<String> values = new ArrayList<>(first.distinctIds(side));
    // A test file may pad its IDs differently.
    Spellings rule =
        Spellings.of(Spellings.categories(values)) == Spellings.KEEP_ZEROS
            ? Spellings.KEEP_ZEROS
            : Spellings.KEEP_FRACTIONS;
    tables.stream().skip(1).forEach(test -> values.addAll(test.distinctIds(side)));
    FeatureColumn text = FeatureColumn.of(name, FeatureColumn.Kind.TEXT_ID, 1);
    return text.fitted(
        text.kind(), 1, 0, Spellings.categories(values.stream().map(rule::apply).toList()));
  }

  /** Returns true if a column of integers has IDs such as both 7 and 007. */
  private static boolean differInZeros(Checked checked, int c) {
    String written = CleaningSql.written(RawTable.column(c), checked.table.cells(), false);
    Column id = functions.expr(Spellings.KEEP_ZEROS.sql(written));
    return checked.table.column(c).hasPaddedIntegers
        && !checked
            .rows
            .groupBy(checked.table.number(c))
            .agg(functions.min(id).as("one"), functions.max(id).as("other"))
            .filter("one != other")
            .isEmpty();
  }

  private static boolean areIntegers(ProfiledTable table, int c) {
    ColumnProfile.Numbers numbers = table.numbers(c);
    return numbers.invalid.count == 0
        && !numbers.hasFractions
        && table.column(c).unit().isEmpty()
        && numbers.min >= Integer.MIN_VALUE
        && numbers.max <= Integer.MAX_VALUE;
  }

  private static Dataset<Row> ids(Checked training, InputSchema schema) {
    Dataset<Row> rows =
        training.rows.select(
            training.id(0, schema.features().get(0)).as(EncodingStages.input(0)),
            training.id(1, schema.features().get(1)).as(EncodingStages.input(1)),
            functions.col(RawTable.column(training.roles.ids().get(0))).as("userName"),
            functions.col(RawTable.column(training.roles.ids().get(1))).as("itemName"));
    EncodingStages encoding =
        EncodingStages.of(rows.sparkSession(), schema, EncodingStages.Numbers.PACKED);
    for (Transformer stage : encoding.stages()) {
      rows = stage.transform(rows);
    }
    return rows.selectExpr(
        "int(%s) AS user".formatted(encoding.outputs().get(0)),
        "int(%s) AS item".formatted(encoding.outputs().get(1)),
        "userName",
        "itemName");
  }

  /**
   * Returns the IDs in the column of this name, or in the only column of a file without a header.
   */
  public Dataset<Row> users(RawTable raw, String name) {
    int c = raw.width() == 1 && !raw.hasHeader() ? 0 : raw.indexOf(name);
    require(
        c >= 0,
        "%s: expected the column %s, or only IDs with --header false, got %s",
        raw.name(),
        name,
        raw.shownNames());
    return withIds(profiled(raw, each -> each == c), c, raw.rows()).select(RawTable.column(c));
  }

  /** Spells the IDs of a column so that 7 and 7.0 are equal, and 007 too unless zeros count. */
  public static Column normalized(String column, boolean keepsZeros) {
    Spellings rule = keepsZeros ? Spellings.KEEP_ZEROS : Spellings.KEEP_FRACTIONS;
    return functions.expr(rule.sql(CleaningSql.written(column, new Cells(List.of()), false)));
  }
}
