package dev.triptych.spark.table;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.Scorecard;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.InternalRows;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.table.TableProfile.Shape;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.PredictionModel;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionModel;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.functions;

/** The result of applying a {@link ServingPipeline} to a table. */
public final class Predictions {
  private static final String LABEL = "triptych_true_label";
  private static final String ORDER = "triptych_order";

  private final MatchedTable matched;
  private final InputSchema schema;
  private final Dataset<Row> scored;
  private final boolean predictsCounts;
  private final String[] fields;

  private Predictions(
      MatchedTable matched, Dataset<Row> scored, boolean predictsCounts, String[] fields) {
    this.fields = fields;
    this.predictsCounts = predictsCounts;
    this.matched = matched;
    this.schema = matched.schema();
    this.scored = scored;
  }

  /**
   * Checks all rows, and prepares their predictions.
   *
   * @throws InvalidInputException if a feature column is absent or a cell cannot be read
   */
  public static Predictions of(
      PipelineModel pipeline,
      InputSchema schema,
      RawTable given,
      ReadOptions options,
      InputNotes notes) {
    NestedFields nested = NestedFields.appended(given, schema);
    RawTable raw = nested.table();
    MatchedTable matched = MatchedTable.of(raw, schema, options, notes);
    notes.add("Format", matched.table().description());
    notes.add("Imputed", matched.imputed());
    new ExposureColumn(matched.table(), matched.exposure()).noteEmptyPredictions(notes);
    Map<Integer, Column> cleaned = new HashMap<>();
    matched.packedFeatures().forEach(f -> cleaned.put(f, matched.cleanedFor(pipeline, f, notes)));
    notes.add("Unseen", matched.unseen(cleaned::get));
    // The saved stages have a column per number, so only a model of ratings is applied through
    // them.
    PredictionModel<?, ?> model =
        Arrays.stream(pipeline.stages())
            .filter(PredictionModel.class::isInstance)
            .<PredictionModel<?, ?>>map(stage -> (PredictionModel<?, ?>) stage)
            .findFirst()
            .orElse(null);
    List<Column> columns =
        new ArrayList<>(
            List.of(
                functions.monotonically_increasing_id().as(ORDER),
                functions.col(PackedNumbers.INPUT_ROW)));
    cleaned.forEach(
        (f, column) ->
            columns.add(
                input(matched, f, column)
                    .as(
                        model == null
                            ? schema.features().get(f).name()
                            : EncodingStages.input(f))));
    if (matched.exposure() >= 0) {
      columns.add(matched.table().number(matched.exposure()).as(ServingPipeline.EXPOSURE));
    }
    if (matched.label() >= 0 && matched.table().column(matched.label()).numPresent > 0) {
      try {
        columns.add(
            new LabelColumn(matched.table(), matched.label())
                .encoded(schema.classes(), LabelKind.REAL)
                .as(LABEL));
      } catch (InvalidInputException e) {
        notes.add("Metrics", "none; " + e.getMessage());
      }
    }
    Dataset<Row> rows = matched.packed(raw.rows(), -1, true).select(columns.toArray(Column[]::new));
    notes.add("Unknown", unknownIds(pipeline, schema, rows));
    Dataset<Row> scored =
        (model == null ? pipeline : ServingPipeline.ofCleaned(rows.sparkSession(), schema, model))
            .transform(rows);
    Set<String> kept =
        new HashSet<>(Set.of(LABEL, PackedNumbers.INPUT_ROW, ServingPipeline.EXPOSURE));
    Stream.of("prediction", "probability", "rawPrediction")
        .map(schema::outputName)
        .forEach(kept::add);
    Dataset<Row> result =
        (model == null ? scored.sort(ORDER) : scored)
            .select(
                Arrays.stream(scored.columns())
                    .filter(kept::contains)
                    .map(functions::col)
                    .toArray(Column[]::new));
    // The output and the metrics share one plan.
    return new Predictions(
        matched,
        InternalRows.planned(result),
        model instanceof GeneralizedLinearRegressionModel glm && glm.getFamily().equals("poisson"),
        nested.names());
  }

  /** Counts the users and items that a model of ratings lacks; Spark jobs for such a model. */
  private static List<String> unknownIds(
      PipelineModel pipeline, InputSchema schema, Dataset<Row> rows) {
    List<Transformer> stages = List.of(pipeline.stages());
    ALSModel als =
        (ALSModel) stages.stream().filter(ALSModel.class::isInstance).findFirst().orElse(null);
    if (als == null) {
      return List.of();
    }
    Dataset<Row> encoded = rows;
    for (Transformer stage : stages.subList(0, stages.indexOf(als))) {
      encoded = stage.transform(encoded);
    }
    List<String> counts = new ArrayList<>();
    for (int f = 0; f < 2; f++) {
      Row found =
          encoded
              .select(
                  functions.col(f == 0 ? als.getUserCol() : als.getItemCol()).cast("int").as("id"),
                  functions
                      .expr(CleaningSql.identifier(schema.features().get(f)))
                      .cast("string")
                      .as("name"))
              .join(
                  (f == 0 ? als.userFactors() : als.itemFactors()).select("id"), "id", "left_anti")
              .selectExpr("count(DISTINCT coalesce(name, ''))", "count(*)")
              .first();
      if (found.getLong(1) > 0) {
        counts.add(
            InputNotes.count(found.getLong(0), f == 0 ? "user" : "item")
                + " in "
                + InputNotes.count(found.getLong(1), "row"));
      }
    }
    return counts;
  }

  /** Converts a column from this table's notation to the type that the pipeline takes. */
  private static Column input(MatchedTable matched, int f, Column cleaned) {
    FeatureColumn feature = matched.schema().features().get(f);
    int c = matched.sources().get(f);
    if (feature.kind().hasParts()) {
      return cleaned;
    }
    Shape shape = matched.table().shape(c);
    if (feature.kind() == FeatureColumn.Kind.INTEGER_ID) {
      // Without ANSI mode, the SQL of earlier pipelines does not recognize the double 0.
      Column whole = cleaned.try_cast("bigint");
      return functions.when(whole.equalTo(cleaned), whole);
    }
    Column column = cleaned;
    if (shape == Shape.VECTOR && matched.table().requireVectors(c) < feature.size()) {
      int size = feature.size();
      UDF1<Vector, Vector> pad =
          vector -> Vectors.sparse(size, vector.toSparse().indices(), vector.toSparse().values());
      column = functions.udf(pad, SQLDataTypes.VectorType()).apply(column);
    }
    return feature.kind() == FeatureColumn.Kind.NUMERIC || shape == Shape.ARRAY
        ? org.apache.spark.ml.functions.array_to_vector(column)
        : column;
  }

  public long numRows() {
    return matched.table().profile().numRows;
  }

  /**
   * Returns the input columns, {@code prediction}, and for classifiers {@code probability} (of the
   * positive class, or of the predicted one of several) or else the margin as {@code score}.
   */
  public Dataset<Row> table() {
    RawTable raw = matched.table().raw();
    List<Column> columns = new ArrayList<>(List.of(functions.col(PackedNumbers.INPUT_ROW)));
    columns.add(output("prediction").as(freeName("prediction")));
    if (!schema.classes().isEmpty()) {
      columns.add(confidence().as(freeName(hasProbability() ? "probability" : "score")));
    }
    return PackedNumbers.unpacked(scored.select(columns.toArray(Column[]::new)), raw).drop(fields);
  }

  /** Computes the metrics over the labeled rows; none if there are no labels. */
  public Scorecard scores() {
    if (!List.of(scored.columns()).contains(LABEL)) {
      return new Scorecard(Map.of(), Map.of());
    }
    Column label = functions.col(LABEL);
    Dataset<Row> labeled = scored.filter(label.isNotNull());
    if (matched.exposure() >= 0) {
      Column exposure = functions.col(ServingPipeline.EXPOSURE);
      return PredictionScores.ofExposures(
          labeled.filter(exposure.gt(0)), label, output("prediction"), exposure);
    }
    return schema.classes().isEmpty()
        ? PredictionScores.ofNumbers(labeled, label, output("prediction"), predictsCounts)
        : PredictionScores.ofClasses(
            labeled,
            label,
            schema.classes(),
            output("prediction"),
            hasProbability() ? toArray(output("probability")) : null,
            confidence());
  }

  private Column confidence() {
    Column byClass = toArray(output(hasProbability() ? "probability" : "rawPrediction"));
    return schema.classes().size() == 2 ? byClass.getItem(1) : functions.array_max(byClass);
  }

  private boolean hasProbability() {
    return List.of(scored.columns()).contains(schema.outputName("probability"));
  }

  private Column output(String name) {
    return functions.col(schema.outputName(name));
  }

  private String freeName(String name) {
    return matched.table().raw().indexOf(name) < 0 ? name : freeName("triptych_" + name);
  }

  private static Column toArray(Column vector) {
    return org.apache.spark.ml.functions.vector_to_array(vector, "float64");
  }
}
