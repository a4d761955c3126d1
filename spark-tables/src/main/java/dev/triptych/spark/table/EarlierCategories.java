package dev.triptych.spark.table;

import dev.triptych.spark.read.InputNotes;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.PredictionModel;
import org.apache.spark.ml.classification.ClassificationModel;
import org.apache.spark.ml.feature.HashingTF;
import org.apache.spark.ml.feature.SQLTransformer;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.DecimalType;

/**
 * Spells categories as a pipeline of release e6d4b57c knows them. If it was trained without ANSI
 * mode, numbers below 1e-6 have an exponent: zero is {@code 0E-15}. The pipeline's own SQL leaves
 * text as it is, in either mode.
 */
final class EarlierCategories {
  private static final String EARLIER_SQL = "coalesce(string(try_cast(";
  private static final Pattern WITH_EXPONENT = Pattern.compile("-?\\d(\\.\\d+)?E-([7-9]|[1-3]\\d)");
  private static final String SMALL = "^(0|-?0[.]0{6}[0-9]{1,32})$";
  private static final int MAX_SMALL_VALUES = 100_000;

  private EarlierCategories() {}

  /** Returns a feature's cleaned column, respelled where the pipeline needs that. */
  static Column cleaned(PipelineModel pipeline, MatchedTable matched, int f, InputNotes notes) {
    FeatureColumn feature = matched.schema().features().get(f);
    Column column = matched.cleaned(f);
    if (!feature.kind().isCategorical()
        || !(pipeline.stages()[0] instanceof SQLTransformer sql
            && sql.getStatement().contains(EARLIER_SQL))) {
      return column;
    }
    Map<String, String> spellings =
        feature.kind() == FeatureColumn.Kind.HASHED
            ? ofHashed(pipeline, matched, f, notes)
            : ofListed(Set.copyOf(feature.categories()));
    UDF1<String, String> respell = value -> spellings.getOrDefault(value, value);
    return spellings.isEmpty()
        ? column
        : functions.udf(respell, DataTypes.StringType).apply(column);
  }

  private static Map<String, String> ofListed(Set<String> categories) {
    Map<String, String> spellings = new HashMap<>();
    categories.stream()
        .filter(WITH_EXPONENT.asMatchPredicate())
        .sorted()
        .forEach(
            known ->
                spellings.put(new BigDecimal(known).stripTrailingZeros().toPlainString(), known));
    spellings.keySet().removeAll(categories);
    return spellings;
  }

  /** Hashed values are not stored, but only a spelling that training saw has a weight. */
  private static Map<String, String> ofHashed(
      PipelineModel pipeline, MatchedTable matched, int f, InputNotes notes) {
    int c = matched.sources().get(f);
    int scale = matched.table().raw().type(c) instanceof DecimalType type ? type.scale() : 15;
    List<String> small =
        matched
            .table()
            .raw()
            .rows()
            .select(matched.cleaned(f).as("value"))
            .filter(functions.col("value").rlike(SMALL))
            .distinct()
            .sort("value")
            .as(Encoders.STRING())
            .takeAsList(MAX_SMALL_VALUES);
    Map<String, String> spellings = new HashMap<>();
    boolean isAmbiguous = small.size() == MAX_SMALL_VALUES;
    for (String plain : small) {
      BigDecimal number = new BigDecimal(plain);
      String earlier = number.setScale(Math.max(scale, number.scale())).toString();
      if (earlier.contains("E") && hasWeight(pipeline, matched.schema(), f, earlier)) {
        if (hasWeight(pipeline, matched.schema(), f, plain)) {
          isAmbiguous = true;
        } else {
          spellings.put(plain, earlier);
        }
      }
    }
    if (isAmbiguous) {
      notes.warn(
          "column %s: if this model was trained on a numeric column without ANSI mode, 0 and values below 1e-6 may get wrong weights; train it again"
              .formatted(matched.table().raw().shownName(c)));
    }
    return spellings;
  }

  private static boolean hasWeight(
      PipelineModel pipeline, InputSchema schema, int f, String value) {
    // FeatureHasher hashes "column=value" with the function of HashingTF.
    int bucket =
        new HashingTF()
            .setNumFeatures(schema.numHashed())
            .indexOf(EncodingStages.input(f) + "=" + value);
    int size = schema.numFeatures();
    int[] index = {size - schema.numHashed() + bucket};
    return !score(pipeline, Vectors.sparse(size, index, new double[] {1}))
        .equals(score(pipeline, Vectors.sparse(size, index, new double[] {0})));
  }

  @SuppressWarnings("unchecked") // All models of a pipeline take vectors.
  private static Vector score(PipelineModel pipeline, Vector features) {
    PredictionModel<Vector, ?> model =
        (PredictionModel<Vector, ?>)
            Arrays.stream(pipeline.stages())
                .filter(PredictionModel.class::isInstance)
                .findFirst()
                .orElseThrow();
    return model instanceof ClassificationModel<Vector, ?> classifier
        ? classifier.predictRaw(features)
        : Vectors.dense(new double[] {model.predict(features)});
  }
}
