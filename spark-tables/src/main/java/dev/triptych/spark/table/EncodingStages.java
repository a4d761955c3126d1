package dev.triptych.spark.table;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.attribute.NominalAttribute;
import org.apache.spark.ml.feature.FeatureHasher;
import org.apache.spark.ml.feature.OneHotEncoder;
import org.apache.spark.ml.feature.SQLTransformer;
import org.apache.spark.ml.feature.StringIndexerModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;

/**
 * The MLlib transformers that turn cleaned columns into numbers and vectors.
 *
 * @param byFeature the columns that hold each feature after the stages
 * @param added all columns that the stages add
 */
record EncodingStages(List<Transformer> stages, List<List<String>> byFeature, List<String> added) {
  private static final String HASHED = "triptych_hashed";
  private static final String ONE_HOT = "_onehot";

  /** Returns the name of the cleaned column of a feature. Hashing depends on it. */
  static String input(int f) {
    return "triptych_x" + f;
  }

  /** The form in which numeric features arrive, with their gaps filled. */
  enum Numbers {
    SEPARATE,
    /** As {@link PackedNumbers}. */
    PACKED
  }

  static EncodingStages of(SparkSession spark, InputSchema schema, Numbers numbers) {
    List<FeatureColumn> features = schema.features();
    int[] oneHot =
        IntStream.concat(
                ofKind(schema, FeatureColumn.Kind.ONE_HOT),
                ofKind(schema, FeatureColumn.Kind.LEVELS))
            .toArray();
    int[] indexed =
        IntStream.concat(Arrays.stream(oneHot), ofKind(schema, FeatureColumn.Kind.TEXT_ID))
            .toArray();
    int[] hashed = ofKind(schema, FeatureColumn.Kind.HASHED).toArray();
    EncodingStages encoding =
        new EncodingStages(
            new ArrayList<>(),
            IntStream.range(0, features.size() - hashed.length)
                .mapToObj(
                    f ->
                        numbers == Numbers.PACKED && PackedNumbers.continuesRun(schema, f)
                            ? List.<String>of()
                            : List.of(input(f)))
                .collect(Collectors.toCollection(ArrayList::new)),
            new ArrayList<>());

    if (indexed.length > 0) {
      String[][] categories =
          Arrays.stream(indexed)
              .mapToObj(f -> features.get(f).cleanedCategories().toArray(String[]::new))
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
                .setOutputCols(encoding.replace(oneHot, ONE_HOT))
                .fit(indexer.transform(emptyTable(spark, names(indexed, "")))));
      }
    }
    if (hashed.length > 0) {
      encoding.stages.add(
          new FeatureHasher()
              .setInputCols(names(hashed, ""))
              .setOutputCol(HASHED)
              .setNumFeatures(schema.numHashed()));
      encoding.byFeature.add(List.of(HASHED));
      encoding.added.add(HASHED);
    }
    ofKind(schema, FeatureColumn.Kind.TEXT).forEach(f -> encoding.addWords(f, features.get(f)));
    for (int f : ofKind(schema, FeatureColumn.Kind.TAGS).toArray()) {
      encoding.stages.add(
          Tags.stage(features.get(f), input(f), encoding.replace(new int[] {f}, "_tags")[0]));
    }
    encoding.addDates(spark, features, ofKind(schema, FeatureColumn.Kind.DATE).toArray());
    return encoding;
  }

  /** Returns the columns whose concatenation is the feature vector. */
  List<String> outputs() {
    return byFeature.stream().flatMap(List::stream).toList();
  }

  private void addWords(int f, FeatureColumn feature) {
    List<String> columns = WordFeatures.columns(input(f));
    stages.addAll(WordFeatures.stages(input(f), feature.words()));
    added.addAll(columns);
    byFeature.set(f, List.of(columns.get(columns.size() - 1)));
  }

  private void addDates(SparkSession spark, List<FeatureColumn> features, int[] dates) {
    List<String> selected = new ArrayList<>();
    List<StructField> indices = new ArrayList<>();
    for (int f : dates) {
      DateParts date = features.get(f).date();
      List<String> columns = new ArrayList<>();
      for (DateParts.Part part : date.parts()) {
        String name = input(f) + "_" + part.optionName();
        selected.add(date.sql(part, input(f)) + " AS " + name);
        added.add(name);
        if (part != DateParts.Part.TREND) {
          // The encoder drops the additional index of a missing date.
          indices.add(
              NominalAttribute.defaultAttr()
                  .withName(name)
                  .withNumValues(part.size + 1)
                  .toStructField());
          name += ONE_HOT;
          added.add(name);
        }
        columns.add(name);
      }
      byFeature.set(f, columns);
    }
    if (!selected.isEmpty()) {
      stages.add(
          new SQLTransformer()
              .setStatement("SELECT *, " + String.join(", ", selected) + " FROM __THIS__"));
    }
    if (!indices.isEmpty()) {
      stages.add(
          new OneHotEncoder()
              .setInputCols(indices.stream().map(StructField::name).toArray(String[]::new))
              .setOutputCols(
                  indices.stream().map(each -> each.name() + ONE_HOT).toArray(String[]::new))
              .fit(spark.createDataFrame(List.<Row>of(), DataTypes.createStructType(indices))));
    }
  }

  /** Registers a stage's output columns as the current form of these features. */
  private String[] replace(int[] features, String suffix) {
    for (int f : features) {
      byFeature.set(f, List.of(input(f) + suffix));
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

  private static Dataset<Row> emptyTable(SparkSession spark, String[] names) {
    return spark.createDataFrame(
        List.<Row>of(),
        new StructType(
            Arrays.stream(names)
                .map(name -> DataTypes.createStructField(name, DataTypes.StringType, true))
                .toArray(StructField[]::new)));
  }
}
