package dev.triptych.spark.table;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.feature.FeatureHasher;
import org.apache.spark.ml.feature.Imputer;
import org.apache.spark.ml.feature.OneHotEncoder;
import org.apache.spark.ml.feature.StringIndexerModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;

/**
 * The MLlib transformers that turn cleaned columns into numbers and vectors.
 *
 * @param outputs the columns whose concatenation is the feature vector
 * @param added all columns that the stages add
 */
record EncodingStages(List<Transformer> stages, List<String> outputs, List<String> added) {
  private static final String HASHED = "triptych_hashed";
  private static final int MAX_IMPUTER_COLUMNS = 64;

  /** Returns the name of the cleaned column of a feature. Hashing depends on it. */
  static String input(int f) {
    return "triptych_x" + f;
  }

  /**
   * Returns whether there are too many numeric columns for {@code Imputer} and for tolerant parsing
   * in SQL: Spark would plan for minutes. Callers then fill gaps with {@code coalesce}.
   */
  static boolean isWide(InputSchema schema) {
    return ofKind(schema, FeatureColumn.Kind.NUMERIC).count() > MAX_IMPUTER_COLUMNS;
  }

  /** Builds the stages, with imputation for those numeric features that may have gaps. */
  static EncodingStages of(SparkSession spark, InputSchema schema, IntPredicate mayHaveGaps) {
    List<FeatureColumn> features = schema.features();
    int[] imputed = ofKind(schema, FeatureColumn.Kind.NUMERIC).filter(mayHaveGaps).toArray();
    int[] oneHot = ofKind(schema, FeatureColumn.Kind.ONE_HOT).toArray();
    int[] indexed =
        IntStream.concat(Arrays.stream(oneHot), ofKind(schema, FeatureColumn.Kind.TEXT_ID))
            .toArray();
    int[] hashed = ofKind(schema, FeatureColumn.Kind.HASHED).toArray();
    EncodingStages encoding =
        new EncodingStages(
            new ArrayList<>(),
            IntStream.range(0, features.size() - hashed.length)
                .mapToObj(EncodingStages::input)
                .collect(Collectors.toCollection(ArrayList::new)),
            new ArrayList<>());

    if (imputed.length > 0) {
      Row means =
          RowFactory.create(Arrays.stream(imputed).mapToObj(f -> features.get(f).mean()).toArray());
      encoding.stages.add(
          new Imputer()
              .setInputCols(names(imputed, ""))
              .setOutputCols(encoding.replace(imputed, "_imputed"))
              .fit(table(spark, names(imputed, ""), DataTypes.DoubleType, List.of(means))));
    }
    if (indexed.length > 0) {
      String[][] categories =
          Arrays.stream(indexed)
              .mapToObj(f -> features.get(f).categories().toArray(String[]::new))
              .toArray(String[][]::new);
      StringIndexerModel indexer =
          new StringIndexerModel(categories)
              .setInputCols(names(indexed, ""))
              .setOutputCols(encoding.replace(indexed, "_index"))
              .setHandleInvalid("keep");
      encoding.stages.add(indexer);
      if (oneHot.length > 0) {
        // Unseen values get the last index, which the encoder drops: they have no effect.
        encoding.stages.add(
            new OneHotEncoder()
                .setInputCols(names(oneHot, "_index"))
                .setOutputCols(encoding.replace(oneHot, "_onehot"))
                .fit(
                    indexer.transform(
                        table(spark, names(indexed, ""), DataTypes.StringType, List.of()))));
      }
    }
    if (hashed.length > 0) {
      encoding.stages.add(
          new FeatureHasher()
              .setInputCols(names(hashed, ""))
              .setOutputCol(HASHED)
              .setNumFeatures(schema.numHashed()));
      encoding.outputs.add(HASHED);
      encoding.added.add(HASHED);
    }
    return encoding;
  }

  /** Registers a stage's output columns as the current form of these features. */
  private String[] replace(int[] features, String suffix) {
    for (int f : features) {
      outputs.set(f, input(f) + suffix);
      added.add(input(f) + suffix);
    }
    return names(features, suffix);
  }

  private static IntStream ofKind(InputSchema schema, FeatureColumn.Kind kind) {
    return IntStream.range(0, schema.features().size())
        .filter(f -> schema.features().get(f).kind() == kind);
  }

  private static String[] names(int[] features, String suffix) {
    return Arrays.stream(features).mapToObj(f -> input(f) + suffix).toArray(String[]::new);
  }

  private static Dataset<Row> table(
      SparkSession spark, String[] names, DataType type, List<Row> rows) {
    return spark.createDataFrame(
        rows,
        new StructType(
            Arrays.stream(names)
                .map(name -> DataTypes.createStructField(name, type, true))
                .toArray(StructField[]::new)));
  }
}
