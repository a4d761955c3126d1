package dev.triptych.spark.table.stored;

import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
import org.jspecify.annotations.Nullable;

/**
 * Spells categories as a pipeline of release e6d4b57c knows them. If it was trained without ANSI
 * mode, numbers below 1e-6 have an exponent: zero is {@code 0E-15}. The pipeline's own SQL leaves
 * text as it is, in either mode.
 */
public record EarlierCategories(
    @Nullable PredictionModel<?, ?> model, int numFeatures, int numHashed) {
  private static final String EARLIER_SQL = "coalesce(string(try_cast(";
  private static final Pattern WITH_EXPONENT = Pattern.compile("-?\\d(\\.\\d+)?E-([7-9]|[1-3]\\d)");
  private static final String SMALL = "^(0|-?0[.]0{6}[0-9]{1,32})$";
  private static final int MAX_SMALL_VALUES = 100_000;

  /** Returns true if the pipeline is of that release. */
  public static boolean areNeeded(PipelineModel pipeline) {
    return pipeline.stages()[0] instanceof SQLTransformer sql
        && sql.getStatement().contains(EARLIER_SQL);
  }

  private static Column respelled(Column column, Map<String, String> spellings) {
    UDF1<String, String> respell = value -> spellings.getOrDefault(value, value);
    return spellings.isEmpty()
        ? column
        : functions.udf(respell, DataTypes.StringType).apply(column);
  }

  /** Respells a cleaned column whose categories the pipeline lists. */
  public static Column listed(Column column, Set<String> categories) {
    Map<String, String> spellings = new HashMap<>();
    categories.stream()
        .filter(WITH_EXPONENT.asMatchPredicate())
        .sorted()
        .forEach(
            known ->
                spellings.put(new BigDecimal(known).stripTrailingZeros().toPlainString(), known));
    spellings.keySet().removeAll(categories);
    return respelled(column, spellings);
  }

  /**
   * Respells column {@code c}, which the pipeline hashes under the name {@code input}. Hashed
   * values are not stored, but only a spelling that training saw has a weight.
   */
  public Column hashed(Column column, RawTable raw, int c, String input, InputNotes notes) {
    int scale = raw.type(c) instanceof DecimalType type ? type.scale() : 15;
    List<String> small =
        raw.rows()
            .select(column.as("value"))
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
      if (earlier.contains("E") && hasWeight(input, earlier)) {
        if (hasWeight(input, plain)) {
          isAmbiguous = true;
        } else {
          spellings.put(plain, earlier);
        }
      }
    }
    if (isAmbiguous) {
      notes.warn(
          "column %s: if this model was trained on a numeric column without ANSI mode, 0 and values below 1e-6 may get wrong weights; train it again"
              .formatted(raw.shownName(c)));
    }
    return respelled(column, spellings);
  }

  private boolean hasWeight(String input, String value) {
    // FeatureHasher hashes "column=value" with the function of HashingTF.
    int bucket = new HashingTF().setNumFeatures(numHashed).indexOf(input + "=" + value);
    int[] index = {numFeatures - numHashed + bucket};
    return !score(Vectors.sparse(numFeatures, index, new double[] {1}))
        .equals(score(Vectors.sparse(numFeatures, index, new double[] {0})));
  }

  @SuppressWarnings("unchecked") // All models of a pipeline take vectors.
  private Vector score(Vector features) {
    PredictionModel<Vector, ?> scorer = (PredictionModel<Vector, ?>) Objects.requireNonNull(model);
    return scorer instanceof ClassificationModel<Vector, ?> classifier
        ? classifier.predictRaw(features)
        : Vectors.dense(new double[] {scorer.predict(features)});
  }
}
