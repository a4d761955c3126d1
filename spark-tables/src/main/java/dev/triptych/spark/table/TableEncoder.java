package dev.triptych.spark.table;

import dev.triptych.core.Setting;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.Holdout;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import java.util.List;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;

/**
 * Turns raw tables into labels, weights and numeric features.
 *
 * @param kind of label that the model takes
 * @param notes receives what was understood
 */
public record TableEncoder(
    ReadOptions reading, ColumnOptions columns, LabelKind kind, InputNotes notes) {
  /**
   * Encoded rows have a label (a class index or a number), a weight, and then columns of doubles,
   * arrays and vectors, whose concatenation is the feature vector. Training weights have mean 1.
   * With an exposure the label is a rate, and a test row's weight is multiplied by its exposure.
   *
   * @param test the held-out rows, if any
   */
  public record Encoded(InputSchema schema, Dataset<Row> training, @Nullable Dataset<Row> test) {}

  /** Learns the schema of a training table. Held-out rows decide no reading, category or mean. */
  public Encoded fit(RawTable given, @Nullable Holdout holdout) {
    NestedFields nested = NestedFields.replacing(given, columns);
    ColumnRoles roles = ColumnRoles.ofFeatures(nested.table(), columns);
    Predicate<ProfiledColumn> isPlain =
        columns.keepsNumbers(nested.table()).or(each -> nested.amounts().contains(each.index()));
    ProfiledTable whole = profiled(nested.table(), roles);
    ProfiledTable table =
        TotalsRow.removed(whole, isPlain, notes).map(body -> profiled(body, roles)).orElse(whole);
    RawTable raw = table.raw();
    LabelColumn label = label(table, roles);

    // Fields often mix numbers and words, which must not make the whole table unusable.
    nested.paths().keySet().stream()
        .map(table::column)
        .filter(field -> field.profile().looksNumeric() && field.numbers().invalid.count > 0)
        .forEach(field -> roles.of(Setting.CATEGORICAL_COLUMNS).add(field.index()));
    boolean isEarlier = columns.rules() != TableRules.CURRENT;
    if (isEarlier) {
      EarlierReadings.dropUnread(table, roles, columns.rules());
    }
    List<FeatureDraft> features = ColumnTypes.choose(table, roles, notes);

    features.forEach(
        each -> each.path = nested.paths().getOrDefault(each.column.index(), List.of()));

    RowWeights weights = RowWeights.of(table, roles);
    weights.checkExposure("repair the cell, or check %s", Setting.EXPOSURE_COLUMN);
    RawTable labeled = raw.withRecords(weights.exposed(label.labeled(raw.rows()), notes));
    if (isEarlier) {
      EarlierReadings.revise(features, label, roles, isPlain);
    }
    Predicate<ProfiledColumn> isSettled = isPlain.or(unused -> isEarlier);
    FeatureDraft time = LatestRows.time(table, features, roles, isSettled);
    Holdout.Parts<RawTable> parts =
        holdout == null
            ? null
            : LatestRows.split(
                holdout, labeled, time, roles.column(Setting.TIME_COLUMN) >= 0, notes);
    Dataset<Row> training = (parts == null ? labeled : parts.training()).records();
    if (!isSettled.test(label.column)
        || features.stream().anyMatch(each -> !isSettled.test(each.column))) {
      ProfiledTable seen =
          parts == null ? table : table.profileOf(parts.training(), maxValues(roles));
      new NumericColumns(features, seen, label, roles).revise(isPlain, time, training);
    }

    int numHashed = FeatureFitting.complete(features, training, roles, columns, notes);
    features.stream()
        .filter(each -> nested.amounts().contains(each.column.index()))
        .forEach(each -> each.mean = 0);
    raw.check(
        !features.isEmpty(),
        "expected feature columns, but all were dropped: %s; %s, %s or %s keeps a column",
        InputNotes.list(roles.describeDropped()),
        Setting.NUMERIC_COLUMNS,
        Setting.CATEGORICAL_COLUMNS,
        Setting.TEXT_COLUMNS);
    MatchedTable matched =
        MatchedTable.ofTraining(table, roles, label.classes, features, numHashed, reading);
    TableSummary.describe(matched, roles, kind, notes);
    return new Encoded(
        matched.schema(),
        matched.encode(training, label.encoded, weights.ofTraining(training)),
        parts == null
            ? null
            : matched.encode(
                parts.test().records(), label.encoded, weights.ofTest(parts.test().records())));
  }

  private boolean hasClasses() {
    return kind == LabelKind.BINARY || kind == LabelKind.CLASS;
  }

  private ProfiledTable profiled(RawTable raw, ColumnRoles roles) {
    return ProfiledTable.of(raw, reading, maxValues(roles), roles.label(), null);
  }

  private IntUnaryOperator maxValues(ColumnRoles roles) {
    int label = roles.label();
    IntPredicate isSkipped =
        c -> roles.dropped.containsKey(c) && !roles.has(c, Setting.TIME_COLUMN);
    int ofLabel = LabelColumn.maxValues(hasClasses());
    return c -> c == label ? ofLabel : isSkipped.test(c) ? 0 : ColumnProfile.FEW_VALUES;
  }

  private LabelColumn label(ProfiledTable table, ColumnRoles roles) {
    ProfiledColumn column = table.column(roles.label());

    boolean isAsWritten = roles.has(column.index(), Setting.CATEGORICAL_COLUMNS);
    List<String> classes =
        hasClasses() ? LabelColumn.classes(column, kind, columns, isAsWritten, notes) : List.of();
    LabelColumn label = new LabelColumn(column, classes, kind);
    label.noteMissing(notes);
    return label;
  }

  /** Encodes a test table like the training data. Its weight column is optional. */
  public Dataset<Row> encodeTest(RawTable given, InputSchema trained) {
    RawTable raw = NestedFields.appended(given, trained).table();
    boolean hasOtherLayout =
        trained.hasOnlyNumbers()
            && trained.hasFeaturesColumn() != (ColumnRoles.featuresColumn(raw) >= 0)
            && raw.indexOf(trained.features().get(0).name()) < 0;
    InputSchema schema = hasOtherLayout ? byPosition(raw, trained) : trained;
    MatchedTable matched = MatchedTable.of(raw, schema, reading, notes);
    raw.check(
        matched.label() != null,
        "expected the label column %s, got %s; to score rows without labels, use predict",
        schema.label(),
        raw.shownNames());
    LabelColumn label =
        new LabelColumn(Objects.requireNonNull(matched.label()), schema.classes(), kind);
    label.noteMissing(notes);
    notes.add("Test filled", matched.imputed());
    notes.add("Test unseen", matched.unseen(matched::cleaned, notes));
    RawTable body =
        TotalsRow.removed(matched.table(), columns.keepsNumbers(raw), notes).orElse(raw);
    Dataset<Row> rows = label.labeled(matched.weights().exposed(body.rows(), notes));
    return matched.encode(rows, label.encoded, matched.weights().ofTest(rows));
  }

  /** Pairs one feature vector with separate numeric columns, where there are no names to match. */
  private InputSchema byPosition(RawTable raw, InputSchema trained) {
    InputSchema own =
        new TableEncoder(reading, ColumnOptions.ofNumbers(columns.label()), kind, new InputNotes())
            .fit(raw, null)
            .schema();
    raw.check(
        own.hasOnlyNumbers() && own.numFeatures() == trained.numFeatures(),
        "expected %d numeric features like the training data, got the columns %s",
        trained.numFeatures(),
        raw.shownNames());
    notes.warn(
        raw.name() + ": features are matched by position, because a vector has no column names");
    return own.withLabel(own.label(), trained.classes());
  }
}
