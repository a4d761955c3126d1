package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.Cells;
import dev.triptych.spark.read.Holdout;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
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
   *
   * @param test the held-out rows, if any
   */
  public record Encoded(InputSchema schema, Dataset<Row> training, @Nullable Dataset<Row> test) {}

  /** Learns the schema of a training table. Categories and imputed means ignore held-out rows. */
  public Encoded fit(RawTable raw, @Nullable Holdout holdout) {
    return fit(raw, ColumnRoles.of(raw, columns, false, notes), holdout);
  }

  /** Learns the schema of a ratings table, whose two features are the ids of user and item. */
  public Encoded fitRatings(RawTable raw) {
    return fit(raw, ColumnRoles.of(raw, columns, true, notes), null);
  }

  private Encoded fit(RawTable raw, ColumnRoles roles, @Nullable Holdout holdout) {
    boolean hasClasses = kind == LabelKind.BINARY || kind == LabelKind.CLASS;
    ProfiledTable table =
        ProfiledTable.of(
            raw,
            new Cells(reading.missingValues()),
            c ->
                c == roles.label()
                    ? LabelColumn.maxValues(hasClasses)
                    : roles.dropped().containsKey(c)
                            || (roles.categorical().contains(c)
                                && c != roles.weight()
                                && roles.ids().isEmpty())
                        ? 0
                        : ColumnProfile.FEW_VALUES,
            reading.decimal(),
            false);
    require(
        columns.label() != null || !ColumnTypes.isNamedIndex(table, roles.label()),
        "%s: expected a label, but the first column is a row index; set --label-column",
        raw.name());
    LabelColumn label = new LabelColumn(table, roles.label());
    List<String> classes =
        hasClasses ? label.classes(kind, columns.positiveClass()).names() : List.of();
    Column encodedLabel = label.encoded(classes, kind);
    label.warnIfMissing(notes);
    Map<Integer, FeatureColumn> chosen = ColumnTypes.choose(table, roles, notes);

    RawTable labeled = raw.withRecords(label.labeled(raw.rows(), encodedLabel));
    Holdout.Parts<RawTable> parts = holdout == null ? null : holdout.split(labeled);
    Dataset<Row> training = (parts == null ? labeled : parts.training()).records();
    FeatureFitting fitting =
        FeatureFitting.of(table, training, chosen, roles, columns.numHashed(), notes);
    require(
        !fitting.features().isEmpty(),
        "%s: expected feature columns, but all were dropped: %s; --categorical-columns keeps a column",
        raw.name(),
        InputNotes.list(dropped(raw, roles)));
    InputSchema schema =
        new InputSchema(
            raw.names(),
            raw.hasHeader(),
            raw.names().get(roles.label()),
            classes,
            List.copyOf(fitting.features().values()),
            fitting.numHashed(),
            table.decimal(),
            reading.missingValues(),
            Objects.requireNonNullElse(reading.indexBase(), 1));
    MatchedTable matched =
        new MatchedTable(table, schema, List.copyOf(fitting.features().keySet()), roles.label());
    describe(matched, roles);
    return new Encoded(
        schema,
        matched.encode(training, encodedLabel, weight(table, roles.weight(), training)),
        parts == null
            ? null
            : matched.encode(parts.test().records(), encodedLabel, functions.lit(1.0)));
  }

  /** Encodes a test table like the training data. Test rows are not weighted. */
  public Dataset<Row> encodeTest(RawTable raw, InputSchema trained) {
    boolean hasOtherLayout =
        trained.hasOnlyNumbers()
            && trained.hasFeaturesColumn() != (ColumnRoles.featuresColumn(raw) >= 0)
            && raw.indexOf(trained.features().get(0).name()) < 0;
    InputSchema schema = hasOtherLayout ? byPosition(raw, trained) : trained;
    MatchedTable matched = MatchedTable.of(raw, schema, reading, notes);
    require(
        matched.label() >= 0,
        "%s: expected the label column %s, got %s; to score rows without labels, use predict",
        raw.name(),
        schema.label(),
        raw.shownNames());
    LabelColumn label = new LabelColumn(matched.table(), matched.label());
    Column encodedLabel = label.encoded(schema.classes(), kind);
    label.warnIfMissing(notes);
    notes.add("Test gaps", matched.imputed());
    notes.add("Test unseen", matched.unseen(matched::cleaned));
    return matched.encode(
        label.labeled(raw.rows(), encodedLabel), encodedLabel, functions.lit(1.0));
  }

  /** Pairs one feature vector with separate numeric columns, where there are no names to match. */
  private InputSchema byPosition(RawTable raw, InputSchema trained) {
    InputSchema own =
        new TableEncoder(reading, ColumnOptions.ofLabel(columns.label()), kind, new InputNotes())
            .fit(raw, null)
            .schema();
    require(
        own.hasOnlyNumbers() && own.numFeatures() == trained.numFeatures(),
        "%s: expected %d numeric features like the training data, got the columns %s",
        raw.name(),
        trained.numFeatures(),
        raw.shownNames());
    notes.warn(
        raw.name() + ": features are matched by position, because a vector has no column names");
    return new InputSchema(
        own.columns(),
        own.hasHeader(),
        own.label(),
        trained.classes(),
        own.features(),
        0,
        own.decimal(),
        own.missingValues(),
        own.indexBase());
  }

  private static Column weight(ProfiledTable table, int c, Dataset<Row> training) {
    if (c < 0) {
      return functions.lit(1.0);
    }
    String wayOut = "repair the cell, or check --weight-column";
    table.requireNumbers(c, wayOut);
    table.reject(c, table.column(c).missing, "a weight", wayOut);
    table.reject(c, table.numbers(c).negative, "a weight of at least 0", wayOut);
    RawTable weights =
        RawTable.of(table.raw().name(), training.select(table.number(c).as("weight")));
    double mean =
        TableProfile.of(weights, table.cells(), unused -> ColumnProfile.FEW_VALUES)
            .columns[0]
            .withPoint
            .mean();
    require(
        mean > 0,
        "%s: column %s: expected some weights above 0; check --weight-column",
        table.raw().name(),
        table.raw().shownName(c));
    return table.number(c).divide(mean);
  }

  private void describe(MatchedTable matched, ColumnRoles roles) {
    RawTable raw = matched.table().raw();
    InputSchema schema = matched.schema();
    notes.add("Format", matched.table().description());
    notes.add(
        "Label",
        (raw.hasHeader() ? "" : "column ")
            + raw.shownName(roles.label())
            + (schema.classes().isEmpty()
                ? ""
                : "; " + new ClassLabels(schema.classes()).description(kind)));
    if (roles.weight() >= 0) {
      notes.add("Weight", raw.shownName(roles.weight()));
    }
    List<String> numeric = new ArrayList<>();
    List<String> categorical = new ArrayList<>();
    for (int f = 0; f < schema.features().size(); f++) {
      FeatureColumn feature = schema.features().get(f);
      String name = raw.shownName(matched.sources().get(f));
      switch (feature.kind()) {
        case NUMERIC -> numeric.add(name);
        case ARRAY, VECTOR ->
            numeric.add(name + " (" + InputNotes.count(feature.size(), "element") + ")");
        case ONE_HOT ->
            categorical.add(
                name
                    + " ("
                    + InputNotes.count(feature.size(), "value")
                    + (feature.categories().contains(CleaningSql.MISSING_CATEGORY)
                        ? " including missing)"
                        : ")"));
        case HASHED ->
            categorical.add(
                name + " (hashed into " + InputNotes.count(schema.numHashed(), "feature") + ")");
        case INTEGER_ID, TEXT_ID ->
            notes.add(f == 0 ? "User" : "Item", (raw.hasHeader() ? "" : "column ") + name);
      }
    }
    notes.add("Numeric", numeric);
    notes.add("Categorical", categorical);
    notes.add("Dropped", dropped(raw, roles));
    notes.add("Imputed", matched.imputed());
  }

  private static List<String> dropped(RawTable raw, ColumnRoles roles) {
    return roles.dropped().entrySet().stream()
        .map(
            each -> {
              int c = each.getKey();
              return (raw.names().get(c).equals("_c" + c) ? "column " + (c + 1) : raw.shownName(c))
                  + " ("
                  + each.getValue()
                  + ")";
            })
        .toList();
  }
}
