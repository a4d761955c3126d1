import dev.triptych.ml.IncrementalLearner;
import dev.triptych.ml.RunSummary;
import dev.triptych.ml.classification.LogisticRegression;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.hadoop.fs.Path;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.evaluation.MulticlassClassificationEvaluator;
import org.apache.spark.ml.linalg.BLAS;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.tuning.CrossValidator;
import org.apache.spark.ml.tuning.ParamGridBuilder;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;
import org.slf4j.LoggerFactory;

/**
 * The Spark application behind the scenarios that fit estimators. Its arguments are the number of
 * repetitions, the seed, and any number of SCENARIO:FIT. It prints a line per attempt.
 */
@SuppressWarnings("DefaultPackage")
public final class YarnFits {
  private static final int NUM_FEATURES = 60;
  private static final int KILL_ROWS = 40_000;
  private static final int VALIDATION_ROWS = 2_000;
  private static final double LAMBDA = 1e-3;
  private static final int MAX_MISSES = 5;
  private static final int NUM_BATCHES = 4;

  private final SparkSession spark = SparkSession.builder().getOrCreate();
  private final ExecutorKiller killer = new ExecutorKiller(spark.sparkContext());
  private final int repeat;
  private final long seed;
  private double[] expectedLosses = {};

  private YarnFits(int repeat, long seed) {
    this.repeat = repeat;
    this.seed = seed;
  }

  public static void main(String[] args) throws Exception {
    YarnFits fits = new YarnFits(Integer.parseInt(args[0]), Long.parseLong(args[1]));
    boolean passed = true;
    try {
      for (String task : List.of(args).subList(2, args.length)) {
        String scenario = task.split(":")[0];
        String fit = task.split(":")[1];
        int numPassed =
            switch (scenario) {
              case "kills" -> fits.survivedKills(fit, false);
              case "kills-any-stage" -> fits.survivedKills(fit, true);
              case "checkpoints" -> fits.resumedFits(fit);
              case "learner" -> fits.currentLearners(fit);
              default -> fits.finishedValidations(fit);
            };
        print("%s: %d of %d passed".formatted(task, numPassed, fits.repeat));
        passed &= numPassed == fits.repeat;
      }
    } finally {
      fits.spark.stop();
    }
    System.exit(passed ? 0 : 1);
  }

  /** Setting the epochs keeps L-BFGS from finishing, and so repairing, an async or gossip fit. */
  private static org.apache.spark.ml.classification.LogisticRegression estimator(String fit) {
    LogisticRegression ours = new LogisticRegression();
    var estimator =
        switch (fit) {
          case "mllib" -> new org.apache.spark.ml.classification.LogisticRegression();
          case "default" -> ours;
          case "tree" -> ours.setNumWorkers(4);
          case "all-reduce" -> ours.setNumWorkers(4).setAggregation(fit);
          case "model-parallel" -> ours.setNumWorkers(4).setSyncParallelism("model");
          case "async", "gossip" -> ours.setNumWorkers(4).setMode(fit).setEpochs(5);
          case "async-replicas", "gossip-replicas" ->
              ours.setNumReplicas(2).setMode(fit.split("-")[0]).setEpochs(10);
          default -> throw new IllegalArgumentException(fit);
        };
    return estimator.setRegParam(LAMBDA).setStandardization(false);
  }

  private static boolean isStochastic(String fit) {
    return fit.startsWith("async") || fit.startsWith("gossip");
  }

  private static double objectiveTolerance(String fit) {
    return fit.startsWith("async") ? 2e-3 : 1e-5; // Gossip repeats a segment that lost a node.
  }

  private int resumedFits(String fit) throws InterruptedException {
    Dataset<Row> data = table(KILL_ROWS);
    int numPassed = 0;
    for (int attempt = 0; attempt < repeat; attempt++) {
      boolean passed = true;
      for (String store : List.of("hdfs:///test", "s3a://test")) {
        String directory = store + "/estimators/" + UUID.randomUUID();
        var first = estimator(fit);
        first.set("checkpointDir", directory).set("checkpointSeconds", 0.1);
        double expected = objective(first.fit(data));
        var second = estimator(fit);
        second.set("resumeFrom", directory);
        LogisticRegressionModel model = second.fit(data);
        boolean resumed =
            RunSummary.of(model.summary()).run().description().settings().containsKey("resumed");
        double error = Math.abs(objective(model) / expected - 1);
        print("%s: %s: resumed %b, objective off by %.1e".formatted(fit, store, resumed, error));
        passed &= resumed && error <= objectiveTolerance(fit);
      }
      numPassed += passed ? 1 : 0;
    }
    return numPassed;
  }

  /** Each batch gets a new learner, and comes twice. The first learner must then be fenced off. */
  private int currentLearners(String fit) throws Exception {
    Dataset<Row> data = table(KILL_ROWS);
    double expected = objective(estimator("default").fit(data));
    LogisticRegression estimator = (LogisticRegression) estimator(fit);
    int numPassed = 0;
    for (int attempt = 0; attempt < repeat; attempt++) {
      boolean passed = true;
      for (String store : List.of("hdfs:///test", "s3a://test")) {
        String folder = store + "/learners/" + UUID.randomUUID();
        var first = estimator.incremental(folder);
        for (int id = 0; id < NUM_BATCHES; id++) {
          Dataset<Row> batch = data.where("pmod(hash(features), %d) = %d".formatted(NUM_BATCHES, id));
          (id == 0 ? first : estimator.incremental(folder)).update(batch, id);
          estimator.incremental(folder).update(batch, id);
        }
        boolean isFenced = false;
        try {
          first.update(data, NUM_BATCHES);
        } catch (IllegalStateException e) {
          isFenced = e.getMessage().contains("another learner");
        }
        IncrementalLearner<LogisticRegressionModel> reader = IncrementalLearner.load(folder);
        long numRows = reader.history().selectExpr("sum(rows)").head().getLong(0);
        double error = Math.abs(objective(reader.model()) / expected - 1);
        Path path = new Path(folder);
        int numFiles = path.getFileSystem(spark.sparkContext().hadoopConfiguration()).listStatus(path).length;
        print("%s: %s: %d rows, %d files, fenced %b, objective off by %.1e".formatted(fit, store, numRows, numFiles, isFenced, error));
        passed &= numRows == KILL_ROWS && numFiles < NUM_BATCHES && isFenced && error < 2e-3;
      }
      numPassed += passed ? 1 : 0;
    }
    return numPassed;
  }

  private int survivedKills(String fit, boolean anyStage) throws Exception {
    Dataset<Row> data = table(KILL_ROWS);
    double tolerance = objectiveTolerance(fit);
    Random random = new Random(seed * 1_000_003 + fit.hashCode());
    killer.watch(anyStage);
    double expected = objective(estimator(fit).fit(data));
    long spanMillis = killer.finish().spanMillis();
    print("%s: undisturbed objective %.8f in %d ms".formatted(fit, expected, spanMillis));
    int numHits = 0;
    int numPassed = 0;
    for (int numMisses = 0; numHits < repeat && numMisses < MAX_MISSES; ) {
      long delayMillis = (long) (random.nextDouble() * spanMillis);
      killer.watch(anyStage);
      killer.killAfter(delayMillis);
      long start = System.nanoTime();
      String result;
      boolean passed = false;
      try {
        double error = Math.abs(objective(estimator(fit).fit(data)) / expected - 1);
        passed = error <= tolerance;
        result = "objective off by %.1e (tolerance %.0e)".formatted(error, tolerance);
      } catch (Exception e) {
        result = describe(e);
      }
      double seconds = (System.nanoTime() - start) / 1e9;
      ExecutorKiller.Outcome kill = killer.finish();
      boolean counts = kill.numLostTasks() > 0 || !passed;
      print(
          "%s: %s: kill after %d ms, executor %s, %d tasks lost, %.0f s, %s"
              .formatted(
                  fit,
                  counts ? verdict(passed) : "missed",
                  delayMillis,
                  kill.victim(),
                  kill.numLostTasks(),
                  seconds,
                  result));
      if (counts) {
        numHits++;
        numPassed += passed ? 1 : 0;
        numMisses = 0;
      } else {
        numMisses++;
        spanMillis = Math.min(spanMillis, kill.spanMillis()); // Warm JVMs are faster.
      }
    }
    return numPassed;
  }

  private int finishedValidations(String fit) throws Exception {
    Dataset<Row> data = table(VALIDATION_ROWS);
    if (expectedLosses.length == 0) {
      expectedLosses = crossValidate("default", data, 1);
    }
    double tolerance = isStochastic(fit) ? 3e-2 : 1e-3;
    int numPassed = 0;
    for (int attempt = 0; attempt < repeat; attempt++) {
      killer.awaitExecutors();
      long start = System.nanoTime();
      String result;
      double error = Double.NaN;
      try {
        double[] losses = crossValidate(fit, data, 4);
        error =
            IntStream.range(0, losses.length)
                .mapToDouble(i -> Math.abs(losses[i] / expectedLosses[i] - 1))
                .max()
                .orElseThrow();
        result = "log loss off serial L-BFGS by %.1e (tolerance %.0e)".formatted(error, tolerance);
      } catch (Exception e) {
        result = describe(e);
        spark.sparkContext().cancelAllJobs();
      }
      double seconds = (System.nanoTime() - start) / 1e9;
      print("%s: %s: %.0f s, %s".formatted(fit, verdict(error <= tolerance), seconds, result));
      numPassed += error <= tolerance ? 1 : 0;
    }
    return numPassed;
  }

  /** Returns the log loss of four candidates. A fit with four workers wants all task slots. */
  private static double[] crossValidate(String fit, Dataset<Row> data, int parallelism) {
    var estimator = estimator(fit);
    if (estimator instanceof LogisticRegression ours) {
      ours.setMaxWait(60); // A deadlock shows sooner.
    }
    double[] lambdas = {0.1, 0.3, 1, 3};
    return new CrossValidator()
        .setEstimator(estimator)
        .setEstimatorParamMaps(
            new ParamGridBuilder().addGrid(estimator.regParam(), lambdas).build())
        .setEvaluator(new MulticlassClassificationEvaluator().setMetricName("logLoss"))
        .setNumFolds(2)
        .setParallelism(parallelism)
        .setSeed(1)
        .fit(data)
        .avgMetrics();
  }

  /** Returns the first rows as four Parquet files on HDFS. */
  private Dataset<Row> table(int numRows) throws InterruptedException {
    killer.awaitExecutors();
    String path = "hdfs:///fits/" + numRows;
    spark
        .createDataFrame(
            JavaSparkContext.fromSparkContext(spark.sparkContext())
                .parallelize(IntStream.range(0, numRows).boxed().toList(), 4)
                .map(YarnFits::row),
            new StructType().add("label", "double").add("features", SQLDataTypes.VectorType()))
        .write()
        .mode("ignore")
        .parquet(path);
    return spark.read().parquet(path);
  }

  /** Neighboring features are correlated, so that L-BFGS needs some dozen iterations. */
  private static Row row(int index) {
    var random = new SplittableRandom(index);
    double[] features = new double[NUM_FEATURES];
    double score = 0;
    for (int j = 0; j < NUM_FEATURES; j++) {
      features[j] = (j == 0 ? 0 : 0.8 * features[j - 1]) + 0.6 * random.nextGaussian();
      score += 0.4 * Math.sin(j * j) * features[j];
    }
    double label = random.nextDouble() < 1 / (1 + Math.exp(-score)) ? 1 : 0;
    return RowFactory.create(label, Vectors.dense(features));
  }

  /** Computes the objective on all rows, without Spark or Triptych. */
  private static double objective(LogisticRegressionModel model) {
    Vector weights = model.coefficients();
    double loss = 0;
    for (int index = 0; index < KILL_ROWS; index++) {
      Row row = row(index);
      double score = BLAS.dot(weights, row.<Vector>getAs(1)) + model.intercept();
      loss += Math.log1p(Math.exp((1 - 2 * row.getDouble(0)) * score));
    }
    return loss / KILL_ROWS + LAMBDA / 2 * BLAS.dot(weights, weights);
  }

  private static String verdict(boolean passed) {
    return passed ? "passed" : "FAILED";
  }

  private static String describe(Exception failure) {
    LoggerFactory.getLogger(YarnFits.class).error("The fit failed", failure);
    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
    return cause.toString().lines().findFirst().orElse("");
  }

  private static void print(String line) {
    System.out.println("> " + line);
  }
}
