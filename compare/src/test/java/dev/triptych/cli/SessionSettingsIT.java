package dev.triptych.cli;

import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.expr;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.feature.Word2Vec;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.ml.recommendation.Recommender;
import dev.triptych.ml.regression.LinearRegression;
import dev.triptych.ml.tuning.CrossValidator;
import dev.triptych.ml.tuning.TrainValidationSplit;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.DataSource;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.read.InternalRows;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.ml.evaluation.RegressionEvaluator;
import org.apache.spark.ml.feature.VectorAssembler;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Every reader gets the rows that {@code collect} gives, under seeded SQL settings. The table's
 * query raises an error in any task that computes another row.
 */
@Tag("slow")
class SessionSettingsIT {
  private static final int NUM_ROWS = 24;
  private static final String TIME_PARSER = "spark.sql.legacy.timeParserPolicy";

  @TempDir static Path folder;

  enum Shape {
    SCAN,
    /** Runs while the query is planned. */
    ADAPTIVE_SHUFFLE,
    /** Runs in the reader's own job. */
    SHUFFLE
  }

  @SuppressWarnings("ImmutableEnumChecker")
  enum Reader {
    LATER_JOBS(Shape.SCAN, Shape.ADAPTIVE_SHUFFLE),
    VECTORS(Shape.values()),
    SUMMARY(Shape.SCAN),
    RATINGS(Shape.SCAN, Shape.SHUFFLE),
    SENTENCES(Shape.SCAN, Shape.SHUFFLE),
    CROSS_VALIDATOR(Shape.values()),
    TRAIN_VALIDATION_SPLIT(Shape.SCAN, Shape.SHUFFLE),
    LEARNER(Shape.SCAN, Shape.SHUFFLE),
    RECOMMENDER(Shape.SCAN, Shape.SHUFFLE),
    DATA_LOADER(Shape.SCAN, Shape.SHUFFLE),
    COMPARISON(Shape.SHUFFLE),
    COMMAND_LINE(Shape.SHUFFLE);

    final List<Shape> shapes;

    Reader(Shape... shapes) {
      this.shapes = List.of(shapes);
    }
  }

  @BeforeAll
  static void writeFiles() throws IOException {
    Files.write(
        folder.resolve("people.csv"),
        IntStream.range(0, NUM_ROWS)
            .mapToObj(id -> id + ",3/15/" + (70 + id) + ",2020-01-01 12:00:00")
            .toList());
    SparkSessions.local()
        .range(0, NUM_ROWS, 1, 1)
        .selectExpr("int(id) AS id", "int(id % 3) AS SHOP")
        .write()
        .parquet(folder + "/shops");
  }

  @ParameterizedTest
  @EnumSource
  @SuppressWarnings("EnumOrdinal") // Only a seed.
  void readsTheRowsOfCollect(Reader reader) throws IOException {
    Random random = new Random(reader.ordinal());
    SparkSession shared = SparkSessions.local();
    for (Shape shape : reader.shapes) {
      SparkSession session = shared.newSession();
      session.conf().set("spark.sql.adaptive.enabled", shape == Shape.ADAPTIVE_SHUFFLE);
      changeSettings(session, random);
      Dataset<Row> table = checked(session, shape != Shape.SCAN);
      if (random.nextBoolean()) {
        table.cache();
      }
      try {
        read(reader, table);
        assertThat(table.select("label").collectAsList()).hasSize(NUM_ROWS);
        assertThat(shared.sparkContext().getLocalProperty(TIME_PARSER)).isNull();
      } finally {
        table.unpersist();
      }
    }
  }

  private static void changeSettings(SparkSession session, Random random) {
    var conf = session.conf();
    conf.set(TIME_PARSER, random.nextInt(10) > 0 ? "LEGACY" : "CORRECTED");
    conf.set("spark.sql.session.timeZone", random.nextBoolean() ? "Asia/Tokyo" : "America/Lima");
    conf.set("spark.sql.ansi.enabled", random.nextBoolean());
    conf.set("spark.sql.caseSensitive", random.nextBoolean());
  }

  /** Returns a table whose columns all follow from a value that depends on every setting. */
  private static Dataset<Row> checked(SparkSession session, boolean isShuffled) {
    Dataset<Row> people =
        session
            .read()
            .schema("id INT, born DATE, seen TIMESTAMP")
            .option("dateFormat", "M/d/yy")
            .csv(folder + "/people.csv");
    Dataset<Row> shops = session.read().schema("id INT, shop INT").parquet(folder + "/shops");
    String overflow =
        session.conf().get("spark.sql.ansi.enabled").equals("true") ? "id" : "tinyint(id * 50)";
    Dataset<Row> values =
        people
            .join(shops.hint("broadcast"), "id")
            .selectExpr(
                "id",
                "int(year(born) + unix_seconds(seen) / 3600 % 24 + nvl(shop, 7) + "
                    + overflow
                    + ") AS value");
    String expected =
        values.collectAsList().stream()
            .map(row -> row.getInt(0) + ", " + row.getInt(1))
            .collect(Collectors.joining(", ", "map(", ")"));
    Dataset<Row> rows =
        (isShuffled ? values.repartition(2) : values)
            .withColumn(
                "item",
                expr("if(value = " + expected + "[id], value, raise_error('misread row ' || id))"))
            .selectExpr(
                "id % 4 AS user",
                "item",
                "item / 1000 AS label",
                "id + item % 5 AS x",
                "array(string(item), 'and', string(id % 2)) AS words");
    return new VectorAssembler()
        .setInputCols(new String[] {"x"})
        .setOutputCol("features")
        .transform(rows);
  }

  private static void read(Reader reader, Dataset<Row> table) throws IOException {
    var mllib = new org.apache.spark.ml.regression.LinearRegression();
    ParamMap[] grid = {ParamMap.empty()};
    ALS als = (ALS) new ALS().setRatingCol("label").setRank(1).setMaxIter(1);
    switch (reader) {
      case LATER_JOBS -> {
        for (var rows :
            List.of(
                InternalRows.of(table.select("label")),
                InternalRows.withVectorViews(table.select("features")),
                InternalRows.external(table),
                InternalRows.planned(table).javaRDD())) {
          assertThat(rows.count()).isEqualTo(NUM_ROWS);
        }
      }
      case VECTORS -> new LinearRegression().fit(table);
      case SUMMARY -> {
        var model = new LogisticRegression().fit(table.withColumn("label", expr("item % 2")));
        assertThat(model.summary().accuracy()).isPositive();
      }
      case RATINGS -> als.fit(table);
      case SENTENCES ->
          new Word2Vec()
              .setInputCol("words")
              .setMinCount(1)
              .setVectorSize(2)
              .setMaxIter(1)
              .fit(table);
      case CROSS_VALIDATOR ->
          new CrossValidator()
              .setEstimator(mllib)
              .setEstimatorParamMaps(grid)
              .setEvaluator(new RegressionEvaluator())
              .setNumFolds(2)
              .fit(table);
      case TRAIN_VALIDATION_SPLIT ->
          new TrainValidationSplit()
              .setEstimator(mllib)
              .setEstimatorParamMaps(grid)
              .setEvaluator(new RegressionEvaluator())
              .fit(table);
      case LEARNER ->
          new LinearRegression()
              .incremental(Files.createTempDirectory(folder, "learner").toString())
              .update(table, 0);
      case RECOMMENDER -> {
        Dataset<Row> factors =
            table.sparkSession().range(1).selectExpr("0 AS id", "array(float(1)) AS features");
        ALSModel model = new ALSModel("als", 1, factors, factors);
        model.setUserCol("user").setItemCol("item");
        assertThat(
                Recommender.recommend(model, 2, table, table.selectExpr("item AS user"))
                    .collectAsList())
            .isNotEmpty();
      }
      case DATA_LOADER -> {
        table.select("label", "x").createOrReplaceTempView("to_load");
        DataLoader.load(
                table.sparkSession(),
                DataSource.of("table:to_load"),
                LoadOptions.of(2, 1, LabelKind.REAL))
            .unpersist();
      }
      case COMPARISON ->
          assertThat(
                  Comparison.run(
                          table,
                          new LinearRegression(),
                          List.of("--modes", "sync", "--epochs", "1"))
                      .failures())
              .isEmpty();
      case COMMAND_LINE -> train(table.select(col("label"), col("x")));
    }
  }

  /** The command borrows the active session. */
  private static void train(Dataset<Row> table) throws IOException {
    table.createOrReplaceTempView("people");
    Path out = Files.createTempDirectory(folder, "train").resolve("out");
    String command = "train --data table:people --problem linear --epochs 1 --out " + out;
    // The production profile sets these for the JVM, and a command applies the JVM's settings.
    for (String key : List.of("spark.sql.ansi.enabled", "spark.sql.caseSensitive")) {
      command += " --conf " + key + "=" + table.sparkSession().conf().get(key);
    }
    String[] arguments = command.split(" ");
    StringWriter text = new StringWriter();
    PrintWriter writer = new PrintWriter(text, true);
    int status = table.sparkSession().withActive(() -> Triptych.run(arguments, writer, writer));
    assertThat(status).as(text.toString()).isZero();
  }
}
