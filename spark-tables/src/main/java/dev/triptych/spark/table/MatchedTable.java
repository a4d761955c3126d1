package dev.triptych.spark.table;

import dev.triptych.core.Setting;
import dev.triptych.spark.read.FileFormat;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.table.FeatureColumn.Kind;
import dev.triptych.spark.table.TableProfile.Shape;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/**
 * A table whose columns have been matched to those of the training data, and checked.
 *
 * @param sources the table's column for each of the schema's features
 */
record MatchedTable(
    ProfiledTable table,
    InputSchema schema,
    List<ProfiledColumn> sources,
    @Nullable ProfiledColumn label,
    RowWeights weights) {
  /** Describes a training table by its fitted features. */
  static MatchedTable ofTraining(
      ProfiledTable table,
      ColumnRoles roles,
      List<String> classes,
      List<FeatureDraft> drafts,
      int numHashed,
      ReadOptions options) {
    List<ProfiledColumn> sources = new ArrayList<>();
    List<FeatureColumn> features = new ArrayList<>();
    BiConsumer<FeatureDraft, FeatureColumn> add =
        (draft, feature) -> {
          sources.add(draft.column);
          features.add(feature);
        };
    drafts.stream().filter(d -> d.kind != Kind.HASHED).forEach(d -> add.accept(d, d.build()));
    drafts.stream().filter(d -> !d.levels.isEmpty()).forEach(d -> add.accept(d, d.buildLevels()));
    drafts.stream().filter(d -> d.kind == Kind.HASHED).forEach(d -> add.accept(d, d.build()));
    RawTable raw = table.raw();
    ProfiledColumn label = table.optionalColumn(roles.label());
    RowWeights weights = RowWeights.of(table, roles);
    InputSchema schema =
        new InputSchema(
            raw.names(),
            raw.hasHeader(),
            label == null ? "" : label.name(),
            classes,
            features,
            numHashed,
            table.reader().decimal(),
            options.missingValues(),
            Objects.requireNonNullElse(options.indexBase(), 1),
            weights.exposure() == null ? "" : weights.exposure().name(),
            raw.notation());
    return new MatchedTable(table, schema, sources, label, weights);
  }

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
    raw.check(
        absent.isEmpty(),
        "expected the columns of the training data, but %s %s missing; it has %s",
        InputNotes.list(absent),
        absent.size() == 1 ? "is" : "are",
        raw.shownNames());
    int label = columns.getOrDefault(schema.label(), -1);
    int exposure = schema.exposure().isEmpty() ? -1 : columns.getOrDefault(schema.exposure(), -1);
    ToIntFunction<FeatureColumn> source = feature -> columns.getOrDefault(feature.name(), -1);
    // Any cell is a category or text, so those columns need no profile.
    Map<Integer, Integer> maxValues = new HashMap<>(Map.of(exposure, ColumnProfile.FEW_VALUES));
    schema.features().stream()
        .filter(feature -> !feature.kind().isCategorical() && feature.kind() != Kind.TEXT)
        .forEach(feature -> maxValues.put(source.applyAsInt(feature), ColumnProfile.FEW_VALUES));
    maxValues.put(label, LabelColumn.maxValues(!schema.classes().isEmpty()));
    ProfiledTable table =
        ProfiledTable.of(raw, options, c -> maxValues.getOrDefault(c, 0), -1, schema);
    List<ProfiledColumn> sources =
        schema.features().stream().mapToInt(source).mapToObj(table::column).toList();
    for (int f = 0; f < sources.size(); f++) {
      check(sources.get(f), schema.features().get(f), notes);
    }
    RowWeights weights = new RowWeights(null, table.optionalColumn(exposure));
    weights.checkExposure("repair the cell");
    return new MatchedTable(table, schema, sources, table.optionalColumn(label), weights);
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
    raw.check(
        raw.width() == names.size() && raw.format() != FileFormat.JSON,
        "expected the %d columns of the training data in order, with or without the label, got %s; add headers to match by name",
        schema.columns().size(),
        raw.shownNames());
    return names;
  }

  /** Throws if a column cannot be read as this feature. */
  private static void check(ProfiledColumn column, FeatureColumn feature, InputNotes notes) {
    boolean isEmpty = column.profile().numPresent == 0;
    switch (feature.kind()) {
      case NUMERIC, INTEGER_ID -> {
        String wayOut = "repair the cell, or use %s";
        String expected = ProfiledColumn.inUnit(feature.unit()) + " as in the training data";
        column.reject(
            column.inOtherUnits(feature.unit()), expected, wayOut, Setting.MISSING_VALUES);
        column.requireNumbers(feature.rules().readsRanges(), wayOut, Setting.MISSING_VALUES);
        if (!isEmpty && !column.profile().unit().equals(feature.unit())) {
          notes.add("Unit", column.shownName() + " in " + feature.unit() + ", as in training");
        }
      }
      case DATE -> {
        if (feature.hasNumericDates()) {
          NumericDates.check(column, feature.unit());
        } else {
          WrittenDates.check(column, feature, notes);
        }
      }
      case LEVELS -> {} // The column is checked as a number.
      case ARRAY, VECTOR -> {
        int size = column.requireVectors();
        boolean isPadded =
            feature.name().equals(InputSchema.FEATURES) && column.shape() == Shape.VECTOR;
        column.require(
            size == feature.size() || (size < feature.size() && isPadded),
            "expected the length %d as in the training data, got %d",
            feature.size(),
            size);
      }
      case TAGS -> {
        boolean isText = column.isTextOrNumber() && (!feature.separator().isEmpty() || isEmpty);
        column.requireType(
            Tags.isArray(column.type()) || isText, "lists of tags as in the training data");
      }
      case ONE_HOT, HASHED, TEXT_ID, TEXT -> {
        column.requireType(!column.shape().isMultivalued(), "single values");
        boolean isLossy = column.type().catalogString().matches(feature.spellings().lossyTypes());
        column.requireType(!isLossy || !feature.keepsSpelling(), CategoryReader.CODES_AS_TEXT);
      }
    }
  }

  /** Returns a feature of {@link PackedNumbers packed} rows, ready for its transformer. */
  Column cleaned(int f) {
    FeatureColumn feature = schema.features().get(f);
    return feature.kind() == Kind.NUMERIC
        ? functions.col(EncodingStages.input(f))
        : sources.get(f).cleaned(feature);
  }

  /** Lists the columns with imputed cells. */
  List<String> imputed() {
    List<String> imputed = new ArrayList<>();
    for (int f : schema.indicesOf(Kind.NUMERIC).toArray()) {
      long count = sources.get(f).profile().missing.count;
      if (count > 0) {
        BigDecimal mean = BigDecimal.valueOf(schema.features().get(f).mean());
        String shown = mean.round(new MathContext(4)).stripTrailingZeros().toPlainString();
        imputed.add(
            "%s (%s, mean %s)"
                .formatted(sources.get(f).shownName(), InputNotes.count(count, "cell"), shown));
      }
    }
    return imputed;
  }

  /** Lists the columns with categories that training did not see. Runs a Spark job. */
  List<String> unseen(IntFunction<Column> cleaned) {
    int[] oneHot = schema.indicesOf(Kind.ONE_HOT).toArray();
    if (oneHot.length == 0) {
      return List.of();
    }
    Column[] counted = new Column[oneHot.length];
    for (int k = 0; k < oneHot.length; k++) {
      List<String> known = schema.features().get(oneHot[k]).cleanedCategories();
      Column isUnseen = functions.not(cleaned.apply(oneHot[k]).isInCollection(known));
      counted[k] = functions.count_if(isUnseen).as("unseen" + k);
    }
    Row counts = table.raw().rows().select(counted).first();
    List<String> unseen = new ArrayList<>();
    for (int k = 0; k < oneHot.length; k++) {
      if (counts.getLong(k) > 0) {
        String cells = InputNotes.count(counts.getLong(k), "cell");
        unseen.add(sources.get(oneHot[k]).shownName() + " (" + cells + ")");
      }
    }
    return unseen;
  }

  /** Encodes some of the table's rows into the columns of {@link TableEncoder.Encoded}. */
  Dataset<Row> encode(Dataset<Row> rows, Column encodedLabel, Column weight) {
    List<Column> cleaned =
        new ArrayList<>(List.of(weights.rate(encodedLabel).as("label"), weight.as("weight")));
    PackedNumbers.features(schema)
        .forEach(f -> cleaned.add(cleaned(f).as(EncodingStages.input(f))));
    Dataset<Row> packed =
        PackedNumbers.of(rows, this, false).select(cleaned.toArray(Column[]::new));
    EncodingStages encoding = new EncodingStages(rows.sparkSession(), schema);
    String[] others =
        Stream.concat(Stream.of("weight"), encoding.outputs(true).stream()).toArray(String[]::new);
    return EncodingStages.apply(encoding.stages, packed).select("label", others);
  }
}
