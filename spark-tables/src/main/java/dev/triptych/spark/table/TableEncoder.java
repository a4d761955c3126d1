package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.Cells;
import dev.triptych.spark.read.Holdout;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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
   * With an exposure the label is a rate, and a test row's weight is its exposure.
   *
   * @param test the held-out rows, if any
   */
  public record Encoded(InputSchema schema, Dataset<Row> training, @Nullable Dataset<Row> test) {}

  /** Learns the schema of a training table. Categories and imputed means ignore held-out rows. */
  public Encoded fit(RawTable given, @Nullable Holdout holdout) {
    NestedFields nested = NestedFields.replacing(given, columns.expectedNames());
    ColumnRoles roles = ColumnRoles.of(nested.table(), columns, false);
    Set<Integer> declared = declaredNumeric(nested.table(), roles);
    IntPredicate isPlain = isPlain(nested.table());
    boolean hasClasses = kind == LabelKind.BINARY || kind == LabelKind.CLASS;
    Function<RawTable, ProfiledTable> profile =
        rows ->
            ProfiledTable.of(
                rows,
                new Cells(reading.missingValues()),
                c ->
                    c == roles.label()
                        ? LabelColumn.maxValues(hasClasses)
                        : roles.dropped().containsKey(c)
                                || (roles.categorical().contains(c)
                                    && c != roles.weight()
                                    && c != roles.exposure())
                            ? 0
                            : ColumnProfile.FEW_VALUES,
                roles.label(),
                reading,
                false);
    ProfiledTable whole = profile.apply(nested.table());
    RawTable body = TotalsRow.removed(whole, isPlain, notes);
    ProfiledTable table = body == null ? whole : profile.apply(body);
    RawTable raw = table.raw();
    require(
        columns.label() != null || !RowCounters.isNamedIndex(table, roles.label()),
        "%s: expected a label, but the first column is a row index; set --label-column",
        raw.name());
    LabelColumn label = new LabelColumn(table, roles.label());
    List<String> classes = hasClasses ? label.classes(kind, columns, notes).names() : List.of();
    Column encodedLabel = label.encoded(classes, kind);
    label.noteMissing(classes, notes);
    // Fields often mix numbers and words, which must not make the whole table unusable.
    nested.paths().keySet().stream()
        .filter(c -> table.column(c).looksNumeric() && table.numbers(c).invalid.count > 0)
        .forEach(roles.categorical()::add);
    Map<Integer, FeatureColumn> chosen = ColumnTypes.choose(table, roles, declared, notes);
    Map<Integer, FeatureColumn> levels =
        NumericColumns.revise(table, chosen, roles, isPlain, classes);

    ExposureColumn exposure = new ExposureColumn(table, roles.exposure());
    exposure.check("repair the cell, or check --exposure-column");
    RawTable labeled =
        raw.withRecords(exposure.exposed(label.labeled(raw.rows(), encodedLabel), notes));
    Holdout.Parts<RawTable> parts =
        holdout == null ? null : LatestRows.split(holdout, labeled, table, chosen, notes);
    Dataset<Row> training = (parts == null ? labeled : parts.training()).records();
    FeatureFitting fitting =
        FeatureFitting.of(table, training, chosen, roles, columns.numHashed(), notes);
    require(
        !fitting.features().isEmpty(),
        "%s: expected feature columns, but all were dropped: %s; --numeric-columns, --categorical-columns or --text-columns keeps a column",
        raw.name(),
        InputNotes.list(TableSummary.dropped(raw, roles)));
    List<Map.Entry<Integer, FeatureColumn>> features =
        Stream.concat(fitting.features().entrySet().stream(), levels.entrySet().stream())
            .sorted(
                Comparator.comparing(each -> each.getValue().kind() == FeatureColumn.Kind.HASHED))
            .toList();
    InputSchema schema =
        new InputSchema(
            raw.names(),
            raw.hasHeader(),
            raw.names().get(roles.label()),
            classes,
            features.stream()
                .map(
                    each ->
                        each.getValue().at(nested.paths().getOrDefault(each.getKey(), List.of())))
                .toList(),
            fitting.numHashed(),
            table.decimal(),
            reading.missingValues(),
            Objects.requireNonNullElse(reading.indexBase(), 1),
            roles.exposure() < 0 ? "" : raw.names().get(roles.exposure()),
            raw.notation());
    MatchedTable matched =
        new MatchedTable(
            table,
            schema,
            features.stream().map(Map.Entry::getKey).toList(),
            roles.label(),
            roles.exposure());
    TableSummary.describe(matched, roles, kind, notes);
    return new Encoded(
        schema,
        matched.encode(training, encodedLabel, weight(table, roles, training), roles.weight()),
        parts == null ? null : matched.encodeTest(parts.test().records(), encodedLabel));
  }

  /** Tells by column whether the user wants its numbers as they stand. */
  private IntPredicate isPlain(RawTable raw) {
    Set<Integer> named = columns.numeric().stream().map(raw::indexOf).collect(Collectors.toSet());
    return c -> named.contains(c) || columns.numeric().contains(ColumnOptions.ALL);
  }

  private Set<Integer> declaredNumeric(RawTable raw, ColumnRoles roles) {
    Set<Integer> numeric =
        columns.numeric().stream()
            .filter(name -> !name.equals(ColumnOptions.ALL))
            .map(name -> ColumnRoles.find(raw, name, "--numeric-columns"))
            .collect(Collectors.toSet());
    require(
        Stream.of(roles.categorical(), roles.text(), roles.times())
            .allMatch(others -> Collections.disjoint(numeric, others)),
        "%s: expected columns for --numeric-columns that are not listed as categories, text or times",
        raw.name());
    return numeric;
  }

  /** Encodes a test table like the training data. Test rows are not weighted. */
  public Dataset<Row> encodeTest(RawTable given, InputSchema trained) {
    RawTable raw = NestedFields.appended(given, trained).table();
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
    label.noteMissing(schema.classes(), notes);
    notes.add("Test gaps", matched.imputed());
    notes.add("Test unseen", matched.unseen(matched::cleaned));
    RawTable body = TotalsRow.removed(matched.table(), isPlain(raw), notes);
    Dataset<Row> exposed =
        new ExposureColumn(matched.table(), matched.exposure())
            .exposed((body == null ? raw : body).rows(), notes);
    return matched.encodeTest(label.labeled(exposed, encodedLabel), encodedLabel);
  }

  /** Pairs one feature vector with separate numeric columns, where there are no names to match. */
  private InputSchema byPosition(RawTable raw, InputSchema trained) {
    InputSchema own =
        new TableEncoder(reading, ColumnOptions.ofNumbers(columns.label()), kind, new InputNotes())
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

  /** Returns the product of weight and exposure, scaled to mean 1. */
  private static Column weight(ProfiledTable table, ColumnRoles roles, Dataset<Row> training) {
    int c = roles.weight();
    if (c >= 0) {
      table.requireFactors(c, "a weight", "repair the cell, or check --weight-column");
    }
    Column product =
        IntStream.of(c, roles.exposure())
            .filter(each -> each >= 0)
            .mapToObj(table::number)
            .reduce(Column::multiply)
            .orElse(null);
    if (product == null) {
      return functions.lit(1.0);
    }
    RawTable weights = RawTable.of(table.raw().name(), training.select(product.as("weight")));
    double mean =
        TableProfile.of(weights, table.cells(), unused -> ColumnProfile.FEW_VALUES, -1)
            .columns[0]
            .withPoint
            .mean();
    require(
        mean > 0,
        "%s: column %s: expected some weights above 0; check --weight-column",
        table.raw().name(),
        table.raw().shownName(c >= 0 ? c : roles.exposure()));
    return product.divide(mean);
  }
}
