package dev.triptych.spark.table;

import dev.triptych.spark.read.Cells;
import dev.triptych.spark.read.DecimalMark;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.PredictionModel;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.classification.ClassificationModel;
import org.apache.spark.ml.classification.ProbabilisticClassificationModel;
import org.apache.spark.ml.feature.IndexToString;
import org.apache.spark.ml.feature.SQLTransformer;
import org.apache.spark.ml.feature.VectorAssembler;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.sql.SparkSession;

/**
 * Builds a pipeline of plain MLlib stages from raw columns to predictions. It adds {@code
 * prediction} in the label's own values, and for classifiers MLlib's {@code probability} or, if the
 * model has none, {@code rawPrediction}.
 */
public final class ServingPipeline {
  /** The cleaned exposure. */
  static final String EXPOSURE = "triptych_exposure";

  private static final String ASSEMBLED = "triptych_assembled";
  private static final String PREDICTED = "triptych_predicted";
  private static final String ANYONE = "triptych_anyone";
  private static final String DECODED = "triptych_decoded";

  /** Spark resolves EXCEPT in quadratic time, so more intermediate columns stay in the output. */
  private static final int MAX_REMOVED_COLUMNS = 500;

  /** Spark would plan the tolerant parsing of more numeric columns for minutes. */
  private static final int MAX_PARSED_COLUMNS = 64;

  private final InputSchema schema;
  private final List<Transformer> stages = new ArrayList<>();
  private final List<String> temporary = new ArrayList<>();
  private final List<String> features = new ArrayList<>();

  private ServingPipeline(InputSchema schema) {
    this.schema = schema;
  }

  /** Adds the stages from raw columns to features. */
  private ServingPipeline encodeRaw(SparkSession spark) {
    Cells cells = new Cells(schema.missingValues());
    long numNumeric =
        schema.features().stream()
            .filter(feature -> feature.kind() == FeatureColumn.Kind.NUMERIC)
            .count();
    boolean castsOnly =
        numNumeric > MAX_PARSED_COLUMNS
            && schema.decimal() == DecimalMark.POINT
            && cells.numericMarkers().isEmpty();
    EncodingStages encoding = EncodingStages.of(spark, schema, EncodingStages.Numbers.SEPARATE);
    Map<String, String> cleaned = new LinkedHashMap<>();
    Map<String, List<String>> elements = new HashMap<>();
    for (int f = 0; f < schema.features().size(); f++) {
      FeatureColumn feature = schema.features().get(f);
      String column = CleaningSql.identifier(feature);
      String name = EncodingStages.input(f);
      switch (feature.kind()) {
        case NUMERIC, LEVELS -> {
          boolean readsRanges = feature.rules().readsRanges();
          String number =
              castsOnly && feature.unit().isEmpty() && !readsRanges
                  ? CleaningSql.plainNumber(column)
                  : CleaningSql.number(
                      column, schema.decimal(), cells, feature.unit(), readsRanges);
          cleaned.put(
              name,
              feature.kind() == FeatureColumn.Kind.LEVELS
                  ? "concat_ws('', string(%s + 0D))".formatted(number)
                  : "coalesce(%s, %sD)"
                      .formatted(
                          CleaningSql.without(number, feature.rules().markers()), feature.mean()));
        }
        case INTEGER_ID ->
            cleaned.put(
                name,
                "coalesce(try_cast(%s AS INT), %s)"
                    .formatted(CleaningSql.category(column, cells, false), Integer.MIN_VALUE));
        case ONE_HOT, HASHED, TEXT_ID ->
            cleaned.put(name, CleaningSql.category(column, cells, feature));
        case TEXT -> cleaned.put(name, CleaningSql.words(column));
        case DATE ->
            cleaned.put(
                name,
                feature.hasUnixTimes()
                    ? UnixTimes.sql(
                        feature, CleaningSql.number(column, schema.decimal(), cells, "", false))
                    : CleaningSql.servedDate(feature));
        case TAGS -> cleaned.put(name, Tags.sql(column, feature.separator()));
        case VECTOR -> cleaned.put(name, column);
        case ARRAY -> {
          // No MLlib stage accepts arrays, so each element becomes a column.
          elements.put(
              name, IntStream.range(0, feature.size()).mapToObj(k -> name + "_" + k).toList());
          IntStream.range(0, feature.size())
              .forEach(
                  k -> cleaned.put(name + "_" + k, "CAST(%s[%s] AS DOUBLE)".formatted(column, k)));
        }
      }
    }
    if (!schema.exposure().isEmpty()) {
      cleaned.put(
          EXPOSURE,
          CleaningSql.number(
              CleaningSql.identifier(schema.exposure()), schema.decimal(), cells, "", false));
    }
    stages.add(
        select(
            "*, "
                + cleaned.entrySet().stream()
                    .map(each -> each.getValue() + " AS " + each.getKey())
                    .collect(Collectors.joining(", "))));
    stages.addAll(encoding.stages());
    temporary.addAll(cleaned.keySet());
    temporary.addAll(encoding.added());
    encoding.outputs().forEach(name -> features.addAll(elements.getOrDefault(name, List.of(name))));
    return this;
  }

  /** Wraps a classifier or regression model, whose column params are overwritten. */
  public static PipelineModel of(
      SparkSession spark, InputSchema schema, PredictionModel<?, ?> model) {
    return predicting(new ServingPipeline(schema).encodeRaw(spark), model);
  }

  /** The same for cleaned columns, in which {@link PackedNumbers} and arrays are vectors. */
  static PipelineModel ofCleaned(
      SparkSession spark, InputSchema schema, PredictionModel<?, ?> model) {
    ServingPipeline pipeline = new ServingPipeline(schema);
    EncodingStages encoding = EncodingStages.of(spark, schema, EncodingStages.Numbers.PACKED);
    pipeline.stages.addAll(encoding.stages());
    pipeline.features.addAll(encoding.outputs());
    return predicting(pipeline, model);
  }

  private static PipelineModel predicting(ServingPipeline pipeline, PredictionModel<?, ?> model) {
    InputSchema schema = pipeline.schema;
    if (pipeline.features.size() == 1
        && Set.of(FeatureColumn.Kind.VECTOR, FeatureColumn.Kind.HASHED, FeatureColumn.Kind.TEXT)
            .contains(schema.features().get(0).kind())) {
      model.setFeaturesCol(pipeline.features.get(0));
    } else {
      pipeline.add(
          new VectorAssembler()
              .setInputCols(pipeline.features.toArray(String[]::new))
              .setOutputCol(ASSEMBLED),
          ASSEMBLED);
      model.setFeaturesCol(ASSEMBLED);
    }
    model.setPredictionCol(PREDICTED);
    if (model instanceof ProbabilisticClassificationModel<?, ?> classifier) {
      classifier.setProbabilityCol(schema.outputName("probability"));
      classifier.setRawPredictionCol("");
    } else if (model instanceof ClassificationModel<?, ?> classifier) {
      classifier.setRawPredictionCol(schema.outputName("rawPrediction"));
    }
    pipeline.add(model, PREDICTED);
    if (!(model instanceof ClassificationModel<?, ?> classifier)) {
      return pipeline.finish(
          schema.exposure().isEmpty() ? PREDICTED : PREDICTED + " * " + EXPOSURE);
    }
    List<String> classes = schema.classes();
    String[] labels =
        IntStream.range(0, classifier.numClasses())
            .mapToObj(k -> k < classes.size() ? classes.get(k) : String.valueOf(k))
            .toArray(String[]::new);
    pipeline.add(
        new IndexToString().setLabels(labels).setInputCol(PREDICTED).setOutputCol(DECODED),
        DECODED);
    return pipeline.finish(
        classes.stream().allMatch(name -> name.matches("0|-?[1-9]\\d{0,17}"))
            ? "bigint(" + DECODED + ")"
            : DECODED);
  }

  /**
   * Wraps a recommendation model, whose predictions stay between two bounds.
   *
   * @param fallbacks none, or two models whose other side has only the ID 0: for a known item of an
   *     unknown user, and for a known user
   * @param otherwise is predicted where no model knows the pair
   */
  public static PipelineModel ofRatings(
      SparkSession spark,
      InputSchema schema,
      ALSModel model,
      double otherwise,
      double min,
      double max,
      ALSModel... fallbacks) {
    ServingPipeline pipeline = new ServingPipeline(schema).encodeRaw(spark);
    String user = pipeline.features.get(0);
    String item = pipeline.features.get(1);
    pipeline.add(model.setUserCol(user).setItemCol(item).setPredictionCol(PREDICTED), PREDICTED);
    pipeline.add(select("*, 0 AS " + ANYONE), ANYONE);
    String prediction = PREDICTED;
    for (int k = 0; k < fallbacks.length; k++) {
      pipeline.add(
          fallbacks[k]
              .setUserCol(k == 0 ? ANYONE : user)
              .setItemCol(k == 0 ? item : ANYONE)
              .setPredictionCol(PREDICTED + k),
          PREDICTED + k);
      prediction = "nanvl(%s, %s)".formatted(prediction, PREDICTED + k);
    }
    return pipeline.finish(
        "least(greatest(nanvl(double(%s), %sD), %sD), %sD)"
            .formatted(prediction, otherwise, min, max));
  }

  private void add(Transformer stage, String output) {
    stages.add(stage);
    temporary.add(output);
  }

  private PipelineModel finish(String prediction) {
    String kept =
        temporary.size() > MAX_REMOVED_COLUMNS
            ? "*"
            : "* EXCEPT (" + String.join(", ", temporary) + ")";
    stages.add(select(kept + ", " + prediction + " AS " + schema.outputName("prediction")));
    return new PipelineModel(
        Identifiable.randomUID("triptych"), stages.toArray(Transformer[]::new));
  }

  private static SQLTransformer select(String expressions) {
    return new SQLTransformer().setStatement("SELECT " + expressions + " FROM __THIS__");
  }
}
