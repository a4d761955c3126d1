package dev.triptych.benchmarks;

import static org.apache.spark.ml.functions.vector_to_array;
import static org.apache.spark.sql.functions.col;

import dev.triptych.core.data.LabelRule;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.datasets.Catalogue;
import dev.triptych.datasets.Fetch;
import dev.triptych.datasets.SyntheticSpec;
import dev.triptych.experiment.MllibRows;
import dev.triptych.spark.data.DataDistribution;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.Scale;
import dev.triptych.spark.data.TrainingData;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.classification.FMClassifier;
import org.apache.spark.ml.classification.LinearSVC;
import org.apache.spark.ml.classification.LogisticRegression;
import org.apache.spark.ml.classification.MultilayerPerceptronClassifier;
import org.apache.spark.ml.evaluation.MulticlassClassificationEvaluator;
import org.apache.spark.ml.evaluation.RegressionEvaluator;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.regression.FMRegressor;
import org.apache.spark.ml.regression.GeneralizedLinearRegression;
import org.apache.spark.ml.regression.LinearRegression;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.storage.StorageLevel;

/**
 * MLlib's estimators and ours of the same name, with default params, by turns on the same cached
 * rows: median seconds of a fit, the loss on the rows that it saw, and a metric on a fifth that was
 * held out (accuracy, or the root of the mean squared error).
 *
 * <p>{@code bin/benchmark Estimators FITS DATA…}, each a data set's name or {@code synthetic:…}
 */
public final class Estimators {
  private static final int WIDE = 100_000;

  /** Here MLlib's LinearSVC takes a quarter of an hour. */
  private static final int VERY_WIDE = 5_000_000;

  /** Seconds; beside such a fit of MLlib's, what the JVM has yet to compile is nothing. */
  private static final double ONCE_IS_ENOUGH = 60;

  private final int fits;
  private final Dataset<Row> train;
  private final Dataset<Row> test;
  private final int numFeatures;
  private final int numClasses;

  private Estimators(int fits, Dataset<Row> rows) {
    Dataset<Row>[] parts = rows.randomSplit(new double[] {0.8, 0.2}, 1);
    this.fits = fits;
    this.train = parts[0].persist(StorageLevel.MEMORY_ONLY());
    this.test = parts[1].persist(StorageLevel.MEMORY_ONLY());
    this.numFeatures = train.first().<Vector>getAs("features").size();
    List<Row> labels = rows.select("label").distinct().limit(21).collectAsList();
    this.numClasses = labels.size() > 20 ? 0 : labels.size();
    test.count();
  }

  public static void main(String[] args) throws Exception {
    int fits = Integer.parseInt(args[0]);
    System.out.println("| data | rows | estimator | MLlib s | ours s | ratio | loss | metric |");
    System.out.println("|---|---|---|---|---|---|---|---|");
    try (SparkSession spark = LocalSpark.open()) {
      for (String data : Arrays.copyOfRange(args, 1, args.length)) {
        Estimators here = new Estimators(fits, load(spark, data));
        here.raceAll(data);
        here.train.unpersist();
        here.test.unpersist();
      }
    }
  }

  private static Dataset<Row> load(SparkSession spark, String data) throws IOException {
    if (!data.startsWith(SyntheticSpec.PREFIX)) {
      Fetch fetch = Fetch.fromEnvironment(System.getenv(), null);
      String file = fetch.fetch(Catalogue.load().named(data), "train").path().toString();
      Dataset<Row> rows = spark.read().format("libsvm").load(file);
      boolean hasSigns = rows.where("label = -1").count() > 0;
      return hasSigns ? rows.selectExpr("double(label > 0) AS label", "features") : rows;
    }
    SyntheticSpec spec = SyntheticSpec.parse(data);
    TrainingData generated =
        DataLoader.generate(
            JavaSparkContext.fromSparkContext(spark.sparkContext()),
            spec.generator(),
            spec.rows(),
            0,
            new LoadOptions(
                2,
                DataDistribution.IID,
                1,
                null,
                Scale.NONE,
                new LabelRule(LabelKind.BINARY, Map.of()),
                null));
    return MllibRows.of(generated.blocks(), true);
  }

  private void raceAll(String data) {
    if (numClasses == 0) {
      race(data, new LinearRegression(), new dev.triptych.ml.regression.LinearRegression());
      race(
          data,
          new GeneralizedLinearRegression().setFamily("poisson"),
          new dev.triptych.ml.regression.GeneralizedLinearRegression().setFamily("poisson"));
      race(data, new FMRegressor(), new dev.triptych.ml.regression.FMRegressor());
      return;
    }
    race(data, new LogisticRegression(), new dev.triptych.ml.classification.LogisticRegression());
    if (numClasses == 2 && numFeatures < VERY_WIDE) {
      race(data, new LinearSVC(), new dev.triptych.ml.classification.LinearSVC());
    }
    if (numClasses == 2 && numFeatures < WIDE) {
      race(data, new FMClassifier(), new dev.triptych.ml.classification.FMClassifier());
    }
    if (numFeatures < WIDE) {
      int[] layers = {numFeatures, 32, numClasses};
      race(
          data,
          new MultilayerPerceptronClassifier().setLayers(layers),
          new dev.triptych.ml.classification.MultilayerPerceptronClassifier().setLayers(layers));
    }
  }

  private void race(String data, Estimator<?> mllib, Estimator<?> ours) {
    List<Double> theirSeconds = new ArrayList<>();
    List<Double> ourSeconds = new ArrayList<>();
    Model<?> theirs = fit(mllib, theirSeconds);
    Model<?> own = fit(ours, ourSeconds);
    boolean isLong = theirSeconds.get(0) >= ONCE_IS_ENOUGH;
    ourSeconds.clear(); // the first pair warms up
    if (!isLong) {
      theirSeconds.clear();
    }
    for (int pair = 0; pair < fits; pair++) {
      theirs = isLong ? theirs : fit(mllib, theirSeconds);
      own = fit(ours, ourSeconds);
    }
    double their = median(theirSeconds);
    double our = median(ourSeconds);
    System.out.printf(
        Locale.ROOT,
        "| %s | %d × %d | %s | %.2f | %.2f | %.2f | %.5f, %.5f | %.4f, %.4f |%n",
        data,
        train.count(),
        numFeatures,
        mllib.getClass().getSimpleName(),
        their,
        our,
        our / their,
        loss(theirs),
        loss(own),
        metric(theirs),
        metric(own));
  }

  private Model<?> fit(Estimator<?> estimator, List<Double> seconds) {
    long start = System.nanoTime();
    Model<?> model = (Model<?>) estimator.fit(train);
    seconds.add((System.nanoTime() - start) / 1e9);
    return model;
  }

  private double loss(Model<?> model) {
    Dataset<Row> seen = model.transform(train);
    if (numClasses == 0) {
      return new RegressionEvaluator().evaluate(seen);
    }
    return Arrays.asList(seen.columns()).contains("probability")
        ? new MulticlassClassificationEvaluator().setMetricName("logLoss").evaluate(seen)
        : seen.select(col("label"), vector_to_array(col("rawPrediction"), "float64").as("scores"))
            .selectExpr("avg(greatest(0, 1 - (2 * label - 1) * scores[1]))")
            .first()
            .getDouble(0);
  }

  private double metric(Model<?> model) {
    Dataset<Row> unseen = model.transform(test);
    return numClasses == 0
        ? new RegressionEvaluator().evaluate(unseen)
        : new MulticlassClassificationEvaluator().setMetricName("accuracy").evaluate(unseen);
  }

  private static double median(List<Double> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }
}
