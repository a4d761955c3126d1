package dev.triptych.spark.table;

import dev.triptych.core.Setting;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.Cells;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.table.FeatureColumn.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import org.apache.commons.collections4.ListUtils;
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
  /** More IDs than this were not typed, and take seconds to compare. */
  private static final int MAX_COMPARED_IDS = 100_000;

  /**
   * The rows are those of {@link TableEncoder.Encoded}, with user and item as features.
   *
   * @param ids the training rows' {@code user} and {@code item}, and as they were written, {@code
   *     userName} and {@code itemName}
   */
  public record Encoded(
      InputSchema schema, Dataset<Row> training, @Nullable Dataset<Row> test, Dataset<Row> ids) {}

  /** The checked columns of user and item, the ratings, and the rows that have them all. */
  private record Checked(List<ProfiledColumn> ids, Column label, Dataset<Row> rows) {
    List<String> distinctIds(int side) {
      return rows.select(ids.get(side).written(false))
          .distinct()
          .as(Encoders.STRING())
          .collectAsList();
    }

    Dataset<Row> encoded(InputSchema schema) {
      return new MatchedTable(ids.get(0).table(), schema, ids, null, new RowWeights(null, null))
          .encode(rows, label, functions.lit(1.0));
    }
  }

  /** Returns the names that identify a header row. */
  public List<String> expectedNames() {
    return ListUtils.union(columns.expectedNames(), RatingColumns.HEADER_WORDS);
  }

  /**
   * Encodes a table and any test table. Textual IDs that only the latter has get numbers too.
   *
   * @param isImplicit what the user has said about the feedback, or null
   */
  public Encoded fit(RawTable raw, @Nullable RawTable testRaw, @Nullable Boolean isImplicit) {
    RatingColumns found = new RatingColumns(raw, columns);
    ProfiledTable table = found.settle(reading, isImplicit);
    Checked training = checked(table, found.roles.label(), found.ids);
    Checked test = null;
    if (testRaw != null) {
      int label = found.inTest(testRaw, found.roles.label(), Setting.LABEL_COLUMN);
      int user = found.inTest(testRaw, found.ids.get(0), Setting.USER_COLUMN);
      int item = found.inTest(testRaw, found.ids.get(1), Setting.ITEM_COLUMN);
      IntPredicate isUsed = c -> c == label || c == user || c == item;
      test = checked(RatingColumns.profiled(testRaw, reading, isUsed), label, List.of(user, item));
    }
    List<FeatureDraft> ids = List.of(feature(training, test, 0), feature(training, test, 1));
    MatchedTable matched = MatchedTable.ofTraining(table, found.roles, List.of(), ids, 0, reading);
    TableSummary.describe(matched, found.roles, LabelKind.REAL, notes);
    InputSchema schema = matched.schema();
    return new Encoded(
        schema,
        training.encoded(schema),
        test == null ? null : test.encoded(schema),
        ids(matched, training.rows));
  }

  private Checked checked(ProfiledTable table, int ratings, List<Integer> ids) {
    Column encoded = functions.lit(1.0);
    Dataset<Row> rows = table.raw().rows();
    if (ratings >= 0) {
      LabelColumn label = new LabelColumn(table.column(ratings), List.of(), LabelKind.REAL);
      label.noteMissing(notes);
      encoded = label.encoded;
      rows = label.labeled(rows);
    }
    for (int c : ids) {
      rows = withIds(table.column(c), rows);
    }
    return new Checked(ids.stream().map(table::column).toList(), encoded, rows);
  }

  /** Checks a column of IDs, and leaves out the rows without one. */
  private Dataset<Row> withIds(ProfiledColumn column, Dataset<Row> rows) {
    column.requireType(column.isTextOrNumber(), "ids");
    column.require(
        column.profile().numPresent > 0,
        "expected ids, got only missing values; choose another column");
    long numMissing = column.profile().missing.count;
    column.noteRows(notes, "Left out", numMissing, "an id in column " + column.shownName());
    return numMissing == 0
        ? rows
        : rows.filter(spelled(column, Spellings.BY_VALUE).notEqual(CategoryReader.MISSING));
  }

  private FeatureDraft feature(Checked training, @Nullable Checked test, int side) {
    ProfiledColumn column = training.ids.get(side);
    if (areIntegers(column)
        && (test == null || areIntegers(test.ids.get(side)))
        && !differInZeros(column, training.rows)) {
      return new FeatureDraft(column, Kind.INTEGER_ID);
    }
    List<String> values = new ArrayList<>(training.distinctIds(side));
    // A test file may pad its IDs differently.
    Spellings rule = rule(Spellings.of(Spellings.categories(values)) == Spellings.KEEP_ZEROS);
    values.addAll(test == null ? List.of() : test.distinctIds(side));
    FeatureDraft feature = new FeatureDraft(column, Kind.TEXT_ID);
    feature.categories = Spellings.categories(values.stream().map(rule::apply).toList());
    List<String> alike =
        feature.categories.size() > MAX_COMPARED_IDS
            ? List.of()
            : Spellings.lookAlikes(feature.categories);
    if (!alike.isEmpty()) {
      notes.warn(
          "%s: column %s: %s and %s are different IDs, which differ only in letter case or Unicode form; if they are one, spell them alike"
              .formatted(
                  column.table().raw().name(),
                  column.shownName(),
                  InputNotes.quoted(alike.get(0)),
                  InputNotes.quoted(alike.get(1))));
    }
    return feature;
  }

  /** Returns true if a column of integers has IDs such as both 7 and 007. */
  private static boolean differInZeros(ProfiledColumn column, Dataset<Row> rows) {
    Column id = spelled(column, Spellings.KEEP_ZEROS);
    return column.profile().hasPaddedIntegers
        && !rows.groupBy(column.number())
            .agg(functions.min(id).as("one"), functions.max(id).as("other"))
            .filter("one != other")
            .isEmpty();
  }

  private static boolean areIntegers(ProfiledColumn column) {
    ColumnProfile.Numbers numbers = column.numbers();
    return numbers.invalid.count == 0
        && !numbers.hasFractions
        && column.profile().unit().isEmpty()
        && numbers.min >= Integer.MIN_VALUE
        && numbers.max <= Integer.MAX_VALUE;
  }

  private static Dataset<Row> ids(MatchedTable matched, Dataset<Row> rows) {
    Dataset<Row> cleaned =
        rows.select(
            matched.cleaned(0).as(EncodingStages.input(0)),
            matched.cleaned(1).as(EncodingStages.input(1)),
            functions.col(matched.sources().get(0).input()).as("userName"),
            functions.col(matched.sources().get(1).input()).as("itemName"));
    EncodingStages encoding = new EncodingStages(rows.sparkSession(), matched.schema());
    String user = "int(%s) AS user".formatted(encoding.outputs(false).get(0));
    String item = "int(%s) AS item".formatted(encoding.outputs(false).get(1));
    return EncodingStages.apply(encoding.stages, cleaned)
        .selectExpr(user, item, "userName", "itemName");
  }

  /**
   * Returns the IDs in the column of this name, or in the only column of a file without a header.
   */
  public Dataset<Row> users(RawTable raw, String name) {
    int c = raw.width() == 1 && !raw.hasHeader() ? 0 : raw.indexOf(name);
    raw.check(
        c >= 0,
        "expected the column %s, or only IDs with %s false, got %s",
        name,
        Setting.HEADER,
        raw.shownNames());
    ProfiledColumn column = RatingColumns.profiled(raw, reading, each -> each == c).column(c);
    return withIds(column, raw.rows()).select(column.input());
  }

  /**
   * Returns {@code user} and {@code item} as they are written, and {@code rating}.
   *
   * @param names of these columns; without the last, each row has the rating 1
   */
  public Dataset<Row> history(RawTable raw, List<String> names) {
    List<Integer> found = names.stream().map(raw::indexOf).toList();
    raw.check(
        !found.contains(-1),
        "expected the columns %s as in the training data, got %s",
        InputNotes.list(names),
        raw.shownNames());
    Checked history =
        checked(
            RatingColumns.profiled(raw, reading, found::contains),
            found.size() > 2 ? found.get(2) : -1,
            found.subList(0, 2));
    return history.rows.select(
        functions.col(history.ids.get(0).input()).as("user"),
        functions.col(history.ids.get(1).input()).as("item"),
        history.label.as("rating"));
  }

  /** Spells the IDs of a column so that 7 and 7.0 are equal, and 007 too unless zeros count. */
  public static Column normalized(String column, boolean keepsZeros) {
    return functions.expr(CategoryReader.sql(column, new Cells(List.of()), rule(keepsZeros)));
  }

  private static Column spelled(ProfiledColumn column, Spellings rule) {
    return functions.expr(CategoryReader.sql(column.input(), column.cells(), rule));
  }

  private static Spellings rule(boolean keepsZeros) {
    return keepsZeros ? Spellings.KEEP_ZEROS : Spellings.KEEP_FRACTIONS;
  }
}
