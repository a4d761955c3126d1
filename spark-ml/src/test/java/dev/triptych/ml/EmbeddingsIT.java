package dev.triptych.ml;

import static org.apache.spark.sql.functions.expr;
import static org.apache.spark.sql.functions.lit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.InvalidInputException;
import dev.triptych.ml.classification.EmbeddingClassificationModel;
import dev.triptych.ml.classification.EmbeddingClassifier;
import dev.triptych.ml.regression.EmbeddingRegressionModel;
import dev.triptych.ml.regression.EmbeddingRegressor;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.feature.VectorAssembler;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The estimators on IDs. The contract suite checks their training in every mode. */
class EmbeddingsIT {
  private static final String[] IDS = {"user", "ad", "tags", "wide"};
  private static final Path FIXTURE = Path.of("src/test/resources/embeddings-1");

  private final SparkSession spark = SparkSessions.local();

  @TempDir Path folder;

  /** Every kind of ID, with rare values and nulls. The amount depends on the ad and the price. */
  private Dataset<Row> log(long first, long end) {
    Dataset<Row> rows =
        spark
            .range(first, end, 1, 3)
            .selectExpr(
                "id",
                "nullif(xxhash64(int(pow(400, pmod(hash(id, 1), 1000) / 1000))), xxhash64(2)) AS user",
                "pmod(hash(id, 2), 7) AS slot",
                "element_at(array('7', '007', '', 'é', 'E', 'e', NULL), int(slot) + 1) AS ad",
                "if(id % 11 = 0, NULL, slice(array(hash(id) % 9, NULL, hash(id) % 9, int(id)), 1, int(id % 5))) AS tags",
                "CAST(concat('9999999999999999999', id % 3) AS DECIMAL(38, 0)) AS wide",
                "1e6 + pmod(hash(id, 3), 100) AS price",
                "if(id % 9 = 0, 50, 0) AS coupon",
                "5000 + 100 * slot + 4 * (price - 1e6) AS amount",
                "int(slot > 2) AS label");
    return new VectorAssembler()
        .setInputCols(new String[] {"price", "coupon"})
        .setOutputCol("numbers")
        .transform(rows);
  }

  private static EmbeddingRegressor regressor() {
    return new EmbeddingRegressor().setIdCols(IDS).setFeaturesCol("numbers").setLabelCol("amount");
  }

  private static EmbeddingClassifier classifier() {
    return new EmbeddingClassifier().setIdCols(IDS).setEpochs(1);
  }

  /** Computes the scores from the table, pair by pair. */
  static double[] byFormula(EmbeddingModel<?> model, Dataset<Row> rows) {
    Map<List<?>, Row> table = new HashMap<>();
    for (Row entry : model.embeddings().collectAsList()) {
      table.put(Arrays.asList(entry.get(0), entry.get(1), entry.get(5)), entry);
    }
    Vector means = model.featureMeans();
    Vector scales = model.featureScales();
    return rows.collectAsList().stream()
        .mapToDouble(
            row -> {
              Map<Row, Double> values = new LinkedHashMap<>();
              for (String column : model.getIdCols()) {
                int at = row.fieldIndex(column);
                boolean isArray = row.get(at) instanceof scala.collection.Seq;
                for (Object id : isArray ? row.getList(at) : Arrays.asList(row.get(at))) {
                  Row own =
                      table.get(Arrays.asList(column, id == null ? null : id.toString(), false));
                  values.put(own != null ? own : table.get(Arrays.asList(column, null, true)), 1.0);
                }
              }
              for (int j = 0; j < means.size(); j++) {
                double x = row.<Vector>getAs("numbers").apply(j);
                values.put(
                    table.get(List.of("numbers", String.valueOf(j), false)),
                    (x - means.apply(j)) * scales.apply(j));
              }
              return model.intercept() + sumOfTerms(new ArrayList<>(values.entrySet()));
            })
        .toArray();
  }

  private static double sumOfTerms(List<Map.Entry<Row, Double>> entries) {
    double sum = 0;
    for (int i = 0; i < entries.size(); i++) {
      List<Float> a = entries.get(i).getKey().getList(4);
      sum += entries.get(i).getValue() * entries.get(i).getKey().getFloat(3);
      for (int j = 0; j < i; j++) {
        List<Float> b = entries.get(j).getKey().getList(4);
        for (int f = 0; f < a.size(); f++) {
          sum += entries.get(i).getValue() * entries.get(j).getValue() * a.get(f) * b.get(f);
        }
      }
    }
    return sum;
  }

  static double[] predictions(EmbeddingModel<?> model, Dataset<Row> rows) {
    return model.transform(rows).select("prediction").collectAsList().stream()
        .mapToDouble(row -> row.getDouble(0))
        .toArray();
  }

  private static double rootMeanSquaredError(EmbeddingModel<?> model, Dataset<Row> rows) {
    return model
        .transform(rows)
        .selectExpr("sqrt(avg(pow(prediction - amount, 2)))")
        .head()
        .getDouble(0);
  }

  @Test
  @Tag("rows")
  void theDictionaryHasExactlyTheFrequentIdsWithTheirRowCounts() {
    Dataset<Row> rows = log(0, 1500);
    Dataset<Row> counted =
        rows.selectExpr(
                "id AS row",
                """
                inline(concat(
                  array(named_struct('c', 'user', 'v', string(user)), named_struct('c', 'ad', 'v', ad),
                    named_struct('c', 'wide', 'v', string(wide))),
                  transform(coalesce(tags, array(NULL)), t -> named_struct('c', 'tags', 'v', string(t)))))""")
            .distinct()
            .groupBy("c", "v")
            .count();

    Dataset<Row> table = classifier().setMinCount(3).fit(rows).embeddings();

    assertThat(table.where("NOT shared").select("column", "id", "count").collectAsList())
        .hasSizeGreaterThan(100)
        .containsExactlyInAnyOrderElementsOf(counted.where("count >= 3").collectAsList());
    assertThat(table.where("shared AND count > 0").select("column", "count").collectAsList())
        .containsExactlyInAnyOrderElementsOf(
            counted.where("count < 3").groupBy("c").sum("count").collectAsList());
  }

  @ParameterizedTest
  @CsvSource({"async, 3, 5", "sync, 0, 1", "gossip, 9, 2"})
  void scoresFollowTheFormulaOnKnownRareAndUnseenIds(String mode, int factors, int minCount) {
    Dataset<Row> later = log(1400, 1800);

    EmbeddingRegressionModel model =
        regressor()
            .setMode(mode)
            .setFactorSize(factors)
            .setMinCount(minCount)
            .setEpochs(8)
            .fit(log(0, 1500));

    assertThat(predictions(model, later)).containsExactly(byFormula(model, later), within(1e-6));
    assertThat(rootMeanSquaredError(model, later)).as("of a deviation of 230").isLessThan(60);
  }

  @Test
  @Tag("rows")
  void aClassifierAddsTheColumnsOfMllibAndAcceptsIdsOfAnotherType() {
    EmbeddingClassificationModel model = classifier().fit(log(0, 1500));
    Dataset<Row> later = log(1500, 1600);
    double[] scores = byFormula(model, later);

    Dataset<Row> scored =
        model.transform(
            later
                .withColumn("user", expr("string(user)"))
                .withColumn("tags", expr("CAST(tags AS ARRAY<STRING>)")));

    assertThat(scored.schema())
        .isEqualTo(
            model.transformSchema(
                scored.drop("rawPrediction", "probability", "prediction").schema()));
    List<Row> rows = scored.select("rawPrediction", "probability", "prediction").collectAsList();
    for (int r = 0; r < scores.length; r++) {
      double p = 1 / (1 + Math.exp(-scores[r]));
      assertThat(rows.get(r).<Vector>getAs(0).toArray())
          .containsExactly(new double[] {-scores[r], scores[r]}, within(1e-9));
      assertThat(rows.get(r).<Vector>getAs(1).toArray())
          .containsExactly(new double[] {1 - p, p}, within(1e-9));
      assertThat(rows.get(r).getDouble(2)).isEqualTo(Math.rint(p));
    }
  }

  @Test
  @Tag("slow")
  void aLargeModelStaysDistributedAndCanOverwriteItsOwnFolder() throws IOException {
    checkLargeModel("async");
  }

  @Test
  @Tag("extended")
  void aLargeModelFromTheDriverIsDistributedToo() throws IOException {
    checkLargeModel("sync");
  }

  /** The row numbers, as IDs, make over 2^22 weights. */
  private void checkLargeModel(String mode) throws IOException {
    Dataset<Row> later = log(15_800, 16_200);
    EmbeddingRegressionModel model =
        regressor()
            .setIdCols("user", "ad", "tags", "id")
            .setMode(mode)
            .setMinCount(1)
            .setFactorSize(220)
            .setEpochs(1)
            .fit(log(0, 16_000));
    String path = folder.resolve("model").toString();

    model.save(path);
    EmbeddingRegressionModel loaded = EmbeddingRegressionModel.load(path);
    loaded.write().overwrite().save(path);
    // MLlib deletes the folder before it writes a pipeline.
    new PipelineModel("pipeline", List.of(loaded)).write().overwrite().save(path);
    loaded = (EmbeddingRegressionModel) PipelineModel.load(path).stages()[0];

    assertThat(RunSummary.of(model).plan()).containsPattern("IDs, 4,[2-9]\\d\\d,\\d{3} weights");
    assertThat(RunSummary.of(model).run().weights() == null).isEqualTo(mode.equals("async"));
    assertThat(predictions(loaded, later))
        .containsExactly(byFormula(model, later), within(1e-6))
        .isEqualTo(predictions(model, later));
    assertThat(rootMeanSquaredError(loaded, later)).as("of a deviation of 230").isLessThan(100);
    assertThat(loaded.transform(later).drop("prediction").schema()).isEqualTo(later.schema());
  }

  @Test
  void markedRowsAreValidatedButNotCounted() {
    Dataset<Row> rows = log(0, 1500).withColumn("late", expr("id >= 1200"));

    EmbeddingClassificationModel model = classifier().setValidationIndicatorCol("late").fit(rows);

    assertThat(model.embeddings().where("`column` = 'ad'").groupBy().sum("count").head().getLong(0))
        .isEqualTo(1200);
    double loss =
        model.transform(rows.where("late")).collectAsList().stream()
            .mapToDouble(
                row ->
                    -Math.log(row.<Vector>getAs("probability").apply(row.<Integer>getAs("label"))))
            .average()
            .orElseThrow();
    assertThat(RunSummary.of(model).run().last().validation().loss()).isCloseTo(loss, within(1e-5));
  }

  @ParameterizedTest
  @CsvSource({"async, 1, 0", "sync, 12, id % 2", "gossip, 40, 1", "async, 40, id % 2"})
  @Tag("slow")
  void fewRowsAndConstantLabelsGiveTheirRate(String mode, int numRows, String label) {
    Dataset<Row> rows = spark.range(numRows).selectExpr("'a' AS user", label + " AS label");
    double rate = rows.selectExpr("avg(label)").head().getDouble(0);

    Row classified =
        new EmbeddingClassifier().setIdCols("user").setMode(mode).fit(rows).transform(rows).head();
    Row estimated =
        new EmbeddingRegressor().setIdCols("user").setMode(mode).fit(rows).transform(rows).head();

    assertThat(classified.<Vector>getAs("probability").apply(1)).isCloseTo(rate, within(0.26));
    assertThat(estimated.<Double>getAs("prediction")).isCloseTo(rate, within(0.15));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          label | id % 3         | column label: expected the labels 0 and 1, got 2.0
          label | int(NULL)      | column label: expected the labels 0 and 1, got null
          label | string(id)     | column label: expected numbers, got string; cast it
          w     | -1             | weightCol: expected finite weights of 0 or more, got -1.0
          w     | 0              | expected training rows with a weight above 0, got none
          user  | double(id)     | column user: expected strings, integers or arrays of them as IDs, got double
          probability | 0        | column probability already exists
          Prediction | 0         | column prediction already exists
          """)
  void badInputGetsOneLineAndLeavesNoCache(String column, String value, String message) {
    Dataset<Row> rows = log(0, 30).withColumn("w", lit(1)).withColumn(column, expr(value));
    var before = SparkSessions.localContext().getPersistentRDDs().keySet();

    assertThatThrownBy(() -> classifier().setWeightCol("w").fit(rows))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageStartingWith(message);
    assertThat(SparkSessions.localContext().getPersistentRDDs().keySet()).isSubsetOf(before);
  }

  @Test
  void theLabelIsNoInputInAnyCase() {
    assertThatThrownBy(() -> classifier().setIdCols("LABEL").fit(log(0, 30)))
        .hasMessage("idCols: expected only inputs, got the label label");
  }

  @Test
  @Tag("slow")
  void oneHugeNumberDoesNotShrinkTheOthers() {
    Dataset<Row> rows =
        log(0, 1500).drop("numbers").withColumn("price", expr("if(id = 7, 1e12, price)"));
    Dataset<Row> spoiled =
        new VectorAssembler()
            .setInputCols(new String[] {"price", "coupon"})
            .setOutputCol("numbers")
            .transform(rows);

    EmbeddingRegressionModel model = regressor().setMode("sync").fit(spoiled);

    assertThat(RunSummary.of(model).plan()).contains("limited in 1 feature");
    assertThat(rootMeanSquaredError(model, log(1500, 1800)))
        .as("of a deviation of 230")
        .isLessThan(60);
  }

  @Test
  void anIncompleteFolderDoesNotLoad() throws IOException {
    Path saved = folder.resolve("model");
    EmbeddingRegressionModel.load(FIXTURE.toString()).save(saved.toString());
    try (Stream<Path> files = Files.list(saved.resolve("embeddings"))) {
      Files.delete(
          files.filter(file -> file.toString().endsWith(".parquet")).findFirst().orElseThrow());
    }

    assertThatThrownBy(() -> EmbeddingRegressionModel.load(saved.toString()))
        .hasMessageEndingWith("the model is incomplete");
    Files.delete(saved.resolve("model.json"));
    assertThatThrownBy(() -> EmbeddingRegressionModel.load(saved.toString()))
        .hasMessageEndingWith("model.json is missing or damaged");
  }

  @Test
  void aFailedSaveKeepsTheEarlierModel() throws IOException {
    String path = folder.resolve("model").toString();
    EmbeddingRegressionModel model = EmbeddingRegressionModel.load(FIXTURE.toString());
    model.save(path);

    assertThatThrownBy(() -> model.save(path)).hasMessageContaining("already exists");
    spark.sparkContext().setJobGroup("failed save", "", false);
    spark.sparkContext().cancelJobGroupAndFutureJobs("failed save");
    try {
      assertThatThrownBy(() -> model.write().overwrite().save(path))
          .hasStackTraceContaining("cancelled");
    } finally {
      spark.sparkContext().clearJobGroup();
    }

    assertThat(folder.toFile().list()).containsExactly("model");
    assertThat(EmbeddingRegressionModel.load(path).intercept()).isEqualTo(model.intercept());
  }

  @Test
  void formatVersion1Loads() throws IOException {
    EmbeddingRegressionModel model = EmbeddingRegressionModel.load(FIXTURE.toString());

    assertThat(model.getIdCols()).isEqualTo(IDS);
    assertThat(predictions(model, log(2000, 2003)))
        .containsExactly(new double[] {5572.074, 5006.306, 5403.786}, within(1e-3));
  }
}
