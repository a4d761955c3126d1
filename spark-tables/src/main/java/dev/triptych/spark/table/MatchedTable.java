package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.spark.read.Cells;
import dev.triptych.spark.read.DecimalMark;
import dev.triptych.spark.read.FileFormat;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.table.TableProfile.Shape;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.ml.Transformer;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;

/**
 * A table whose columns have been matched to those of the training data, and checked.
 *
 * @param sources the table's column for each of the schema's features
 * @param label the table's label column, or -1
 */
record MatchedTable(ProfiledTable table, InputSchema schema, List<Integer> sources, int label) {
  /** Matches by name, or by position if either table has no header. Other columns are ignored. */
  static MatchedTable of(RawTable raw, InputSchema schema, ReadOptions options, InputNotes notes) {
    Map<String, Integer> columns = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    List<String> names =
        raw.hasHeader() && (schema.hasHeader() || raw.indexOf("_c1") >= 0)
            ? raw.names()
            : namesByPosition(raw, schema, notes);
    IntStream.range(0, names.size()).forEach(c -> columns.put(names.get(c), c));
    List<String> absent =
        schema.features().stream()
            .map(FeatureColumn::name)
            .filter(name -> !columns.containsKey(name))
            .toList();
    require(
        absent.isEmpty(),
        "%s: expected the columns of the training data, but %s %s missing; it has %s",
        raw.name(),
        InputNotes.list(absent),
        absent.size() == 1 ? "is" : "are",
        raw.shownNames());
    List<Integer> sources =
        schema.features().stream()
            .map(feature -> columns.getOrDefault(feature.name(), -1))
            .toList();
    int label = columns.getOrDefault(schema.label(), -1);

    Set<Integer> checked =
        IntStream.range(0, sources.size())
            .filter(f -> !schema.features().get(f).kind().isCategorical())
            .mapToObj(sources::get)
            .collect(Collectors.toSet());
    Cells cells =
        new Cells(
            Stream.concat(schema.missingValues().stream(), options.missingValues().stream())
                .toList());
    ProfiledTable table =
        ProfiledTable.of(
            raw,
            cells,
            c ->
                c == label
                    ? LabelColumn.maxValues(!schema.classes().isEmpty())
                    : checked.contains(c) ? ColumnProfile.FEW_VALUES : 0,
            options.decimal(),
            schema.decimal() == DecimalMark.COMMA);
    for (int f = 0; f < sources.size(); f++) {
      check(table, sources.get(f), schema.features().get(f));
    }
    return new MatchedTable(table, schema, sources, label);
  }

  private static List<String> namesByPosition(RawTable raw, InputSchema schema, InputNotes notes) {
    List<String> names = new ArrayList<>(schema.columns());
    if (ColumnRoles.isIndex(raw, 0)) {
      names.add(0, "");
    }
    if (raw.width() == names.size() - 1) {
      names.remove(schema.label());
      notes.warn(
          raw.name()
              + ": has one column less than the training data; assuming that only the label is absent");
    } else if (raw.hasHeader() != schema.hasHeader()) {
      notes.warn(
          raw.name()
              + ": columns are matched by position, because this table or the training data has no header");
    }
    require(
        raw.width() == names.size() && raw.format() != FileFormat.JSON,
        "%s: expected the %d columns of the training data in order, with or without the label, got %s; add headers to match by name",
        raw.name(),
        schema.columns().size(),
        raw.shownNames());
    return names;
  }

  private static void check(ProfiledTable table, int c, FeatureColumn feature) {
    switch (feature.kind()) {
      case NUMERIC, INTEGER_ID ->
          table.requireNumbers(c, "repair the cell, or use --missing-values");
      case ARRAY, VECTOR -> {
        int size = table.requireVectors(c);
        require(
            size == feature.size()
                || (size < feature.size()
                    && feature.name().equals(InputSchema.FEATURES)
                    && table.shape(c) == Shape.VECTOR),
            "%s: column %s: expected the length %d as in the training data, got %d",
            table.raw().name(),
            table.raw().shownName(c),
            feature.size(),
            size);
      }
      case ONE_HOT, HASHED, TEXT_ID ->
          table.requireType(c, !table.shape(c).isMultivalued(), "single values");
    }
  }

  /** Returns the feature at an index of the schema, ready for its transformer. */
  Column cleaned(int f) {
    return table.cleaned(sources.get(f), schema.features().get(f));
  }

  private long numImputed(int f) {
    return schema.features().get(f).kind() == FeatureColumn.Kind.NUMERIC
        ? table.column(sources.get(f)).missing.count
        : 0;
  }

  /** Lists the columns with imputed cells. */
  List<String> imputed() {
    return IntStream.range(0, sources.size())
        .filter(f -> numImputed(f) > 0)
        .mapToObj(
            f ->
                "%s (%s, mean %s)"
                    .formatted(
                        table.raw().shownName(sources.get(f)),
                        InputNotes.count(numImputed(f), "cell"),
                        BigDecimal.valueOf(schema.features().get(f).mean())
                            .round(new MathContext(4))
                            .stripTrailingZeros()
                            .toPlainString()))
        .toList();
  }

  /** Lists the columns with categories that training did not see. Runs a Spark job. */
  List<String> unseen(IntFunction<Column> cleaned) {
    int[] indexed =
        IntStream.range(0, sources.size())
            .filter(f -> schema.features().get(f).kind() == FeatureColumn.Kind.ONE_HOT)
            .toArray();
    if (indexed.length == 0) {
      return List.of();
    }
    Row counts =
        table
            .raw()
            .rows()
            .select(
                Arrays.stream(indexed)
                    .mapToObj(
                        f ->
                            functions
                                .count_if(
                                    functions.not(
                                        cleaned
                                            .apply(f)
                                            .isInCollection(schema.features().get(f).categories())))
                                .as("unseen" + f))
                    .toArray(Column[]::new))
            .first();
    return IntStream.range(0, indexed.length)
        .filter(k -> counts.getLong(k) > 0)
        .mapToObj(
            k ->
                "%s (%s)"
                    .formatted(
                        table.raw().shownName(sources.get(indexed[k])),
                        InputNotes.count(counts.getLong(k), "cell")))
        .toList();
  }

  /** Encodes some of the table's rows into the columns of {@link TableEncoder.Encoded}. */
  Dataset<Row> encode(Dataset<Row> rows, Column encodedLabel, Column weight) {
    List<Column> cleaned = new ArrayList<>(List.of(encodedLabel.as("label"), weight.as("weight")));
    boolean isWide = EncodingStages.isWide(schema);
    for (int f = 0; f < sources.size(); f++) {
      Column column =
          isWide && numImputed(f) > 0
              ? functions.coalesce(cleaned(f), functions.lit(schema.features().get(f).mean()))
              : cleaned(f);
      cleaned.add(column.as(EncodingStages.input(f)));
    }
    Dataset<Row> encoded = rows.select(cleaned.toArray(Column[]::new));
    EncodingStages encoding =
        EncodingStages.of(rows.sparkSession(), schema, f -> !isWide && numImputed(f) > 0);
    for (Transformer stage : encoding.stages()) {
      encoded = stage.transform(encoded);
    }
    return encoded.select(
        "label",
        Stream.concat(Stream.of("weight"), encoding.outputs().stream()).toArray(String[]::new));
  }
}
