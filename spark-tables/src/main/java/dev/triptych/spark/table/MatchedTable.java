package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.spark.read.Cells;
import dev.triptych.spark.read.DecimalMark;
import dev.triptych.spark.read.FileFormat;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.table.TableProfile.Shape;
import dev.triptych.spark.table.stored.EarlierCategories;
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
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.Transformer;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.TimestampType;

/**
 * A table whose columns have been matched to those of the training data, and checked.
 *
 * @param sources the table's column for each of the schema's features
 * @param label the table's label column, or -1, as for the exposure
 */
record MatchedTable(
    ProfiledTable table, InputSchema schema, List<Integer> sources, int label, int exposure) {
  /** Matches by name, or by position if either table has no header. Other columns are ignored. */
  static MatchedTable of(RawTable raw, InputSchema schema, ReadOptions options, InputNotes notes) {
    Map<String, Integer> columns = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    List<String> names =
        raw.hasHeader() && (schema.hasHeader() || raw.indexOf("_c1") >= 0)
            ? raw.names()
            : namesByPosition(raw, schema, notes);
    IntStream.range(0, names.size()).forEach(c -> columns.put(names.get(c), c));
    List<String> absent =
        Stream.concat(
                schema.features().stream().map(FeatureColumn::name), Stream.of(schema.exposure()))
            .filter(name -> !name.isEmpty() && !columns.containsKey(name))
            .distinct()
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
    int exposure = schema.exposure().isEmpty() ? -1 : columns.getOrDefault(schema.exposure(), -1);
    int label = columns.getOrDefault(schema.label(), -1);

    Set<Integer> checked =
        IntStream.range(0, sources.size())
            .filter(f -> !schema.features().get(f).kind().isCategorical())
            .filter(f -> schema.features().get(f).kind() != FeatureColumn.Kind.TEXT)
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
                    : checked.contains(c) || c == exposure ? ColumnProfile.FEW_VALUES : 0,
            -1,
            options,
            schema.decimal() == DecimalMark.COMMA);
    for (int f = 0; f < sources.size(); f++) {
      check(table, sources.get(f), schema.features().get(f), notes);
    }
    new ExposureColumn(table, exposure).check("repair the cell");
    return new MatchedTable(table, schema, sources, label, exposure);
  }

  private static List<String> namesByPosition(RawTable raw, InputSchema schema, InputNotes notes) {
    List<String> names = new ArrayList<>(schema.columns());
    if (ColumnRoles.isIndex(raw, 0)) {
      names.add(0, "");
    }
    if (raw.width() == names.size() - 1) {
      names.remove(schema.label());
      notes.add("Columns", "of " + raw.name() + " matched by position, without the label");
    } else if (raw.hasHeader() != schema.hasHeader()) {
      notes.add("Columns", "of " + raw.name() + " matched by position");
    }
    require(
        raw.width() == names.size() && raw.format() != FileFormat.JSON,
        "%s: expected the %d columns of the training data in order, with or without the label, got %s; add headers to match by name",
        raw.name(),
        schema.columns().size(),
        raw.shownNames());
    return names;
  }

  /** Throws if a column cannot be read as this feature. */
  private static void check(ProfiledTable table, int c, FeatureColumn feature, InputNotes notes) {
    switch (feature.kind()) {
      case NUMERIC, INTEGER_ID -> {
        String wayOut = "repair the cell, or use --missing-values";
        table.requireUnit(c, feature.unit(), false, "as in the training data", wayOut);
        table.requireNumbers(c, feature.rules().readsRanges(), wayOut);
        if (table.column(c).numPresent > 0 && !table.column(c).unit().equals(feature.unit())) {
          notes.add(
              "Unit", table.raw().shownName(c) + " in " + feature.unit() + ", as in training");
        }
      }
      case DATE -> {
        if (feature.hasUnixTimes()) {
          UnixTimes.check(table, c, feature);
          return;
        }
        table.requireType(
            c,
            table.shape(c) == Shape.TEXT
                || table.shape(c) == Shape.DATE
                || (table.shape(c) == Shape.NUMBER && table.column(c).numPresent == 0),
            "dates");
        if (table.raw().type(c) instanceof TimestampType) {
          // Nothing tells in which zone the training data's local times were written.
          table.requireType(
              c, feature.inUtc() && !feature.refusesInstants(), CleaningSql.AS_WRITTEN);
        }
        table.checkDates(c, table.dateOrder(c, feature.date().trainedOrder()), notes);
      }
      case LEVELS -> {} // The column is checked as a number.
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
      case TAGS ->
          table.requireType(
              c,
              Tags.isArray(table.raw().type(c))
                  || ((table.shape(c) == Shape.TEXT || table.shape(c) == Shape.NUMBER)
                      && (!feature.separator().isEmpty() || table.column(c).numPresent == 0)),
              "lists of tags as in the training data");
      case ONE_HOT, HASHED, TEXT_ID, TEXT -> {
        table.requireType(c, !table.shape(c).isMultivalued(), "single values");
        table.requireType(
            c,
            !(feature.keepsSpelling()
                && table
                    .raw()
                    .type(c)
                    .catalogString()
                    .matches(Spellings.of(feature.categories()).lossyTypes())),
            CleaningSql.CODES_AS_TEXT);
      }
    }
  }

  /** Returns a feature of {@link #packed} rows, ready for its transformer. */
  Column cleaned(int f) {
    FeatureColumn feature = schema.features().get(f);
    return feature.kind() == FeatureColumn.Kind.NUMERIC
        ? functions.col(EncodingStages.input(f))
        : table.cleaned(sources.get(f), feature);
  }

  /** Returns the same feature as a saved pipeline spells it. */
  Column cleanedFor(PipelineModel pipeline, int f, InputNotes notes) {
    FeatureColumn feature = schema.features().get(f);
    EarlierCategories earlier =
        new EarlierCategories(pipeline, schema.numFeatures(), schema.numHashed());
    if (!feature.kind().isCategorical() || !earlier.areNeeded()) {
      return cleaned(f);
    }
    return feature.kind() == FeatureColumn.Kind.HASHED
        ? earlier.hashed(cleaned(f), table.raw(), sources.get(f), EncodingStages.input(f), notes)
        : earlier.listed(cleaned(f), Set.copyOf(feature.categories()));
  }

  /** Returns the features that have a column of their own once the numbers are packed. */
  IntStream packedFeatures() {
    return IntStream.range(0, sources.size()).filter(f -> !PackedNumbers.continuesRun(schema, f));
  }

  /** Packs the numeric features, and keeps the other features, label, exposure and this weight. */
  Dataset<Row> packed(Dataset<Row> rows, int weight, boolean keepsRow) {
    IntStream others =
        packedFeatures()
            .filter(f -> schema.features().get(f).kind() != FeatureColumn.Kind.NUMERIC)
            .map(sources::get);
    return PackedNumbers.of(
        rows,
        this,
        IntStream.concat(others, IntStream.of(label, exposure, weight))
            .filter(c -> c >= 0)
            .distinct()
            .boxed()
            .toList(),
        keepsRow);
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
                                            .isInCollection(
                                                schema.features().get(f).cleanedCategories())))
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

  /** Encodes rows that are not weighted, except by their exposure. */
  Dataset<Row> encodeTest(Dataset<Row> rows, Column encodedLabel) {
    return encode(
        rows, encodedLabel, exposure < 0 ? functions.lit(1.0) : table.number(exposure), -1);
  }

  /**
   * Encodes some of the table's rows into the columns of {@link TableEncoder.Encoded}.
   *
   * @param weightColumn the column that {@code weight} reads besides the exposure, or -1
   */
  Dataset<Row> encode(Dataset<Row> rows, Column encodedLabel, Column weight, int weightColumn) {
    // A Poisson count with an exposure has the loss of its rate, weighted by the exposure.
    Column target = exposure < 0 ? encodedLabel : encodedLabel.divide(table.number(exposure));
    List<Column> cleaned = new ArrayList<>(List.of(target.as("label"), weight.as("weight")));
    packedFeatures().forEach(f -> cleaned.add(cleaned(f).as(EncodingStages.input(f))));
    Dataset<Row> encoded = packed(rows, weightColumn, false).select(cleaned.toArray(Column[]::new));
    EncodingStages encoding =
        EncodingStages.of(rows.sparkSession(), schema, EncodingStages.Numbers.PACKED);
    for (Transformer stage : encoding.stages()) {
      encoded = stage.transform(encoded);
    }
    return encoded.select(
        "label",
        Stream.concat(Stream.of("weight"), encoding.outputs().stream()).toArray(String[]::new));
  }
}
