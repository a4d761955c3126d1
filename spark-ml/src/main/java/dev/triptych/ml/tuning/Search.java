package dev.triptych.ml.tuning;

import static dev.triptych.core.InvalidInputException.require;
import static org.apache.spark.sql.functions.lit;

import dev.triptych.ml.training.ProgressDisplay;
import dev.triptych.spark.read.InternalRows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.spark.SparkContext;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.evaluation.Evaluator;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.param.shared.HasCollectSubModels;
import org.apache.spark.ml.param.shared.HasParallelism;
import org.apache.spark.ml.tuning.ValidatorParams;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LocalRelation;
import org.apache.spark.storage.StorageLevel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates a parameter grid on folds that the caller makes, because Scala and PySpark split rows
 * differently. Only {@link #close} may be called from another thread. Internal; public for Python.
 */
public final class Search implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Search.class);

  private final String uid;
  private final SparkContext spark;
  private final Estimator<?> estimator;
  private final List<ParamMap> grid;
  private final Evaluator evaluator;
  private final boolean keepsModels;
  private final int numFolds;
  private final ProgressDisplay progress;
  private final AtomicInteger numFitted = new AtomicInteger();
  private final FitThreads threads;
  private final List<FoldResults> folds = new ArrayList<>();
  private final List<Runnable> cleanups = new ArrayList<>();
  private boolean isClosed;

  /**
   * Starts a search; runs no Spark job.
   *
   * @param uid names the validator in progress messages
   * @param parallelism the maximum number of concurrent fits
   * @param keepsModels whether to keep the {@link #models} of every fold
   */
  public Search(
      String uid,
      SparkSession session,
      Estimator<?> estimator,
      List<ParamMap> grid,
      Evaluator evaluator,
      int numFolds,
      int parallelism,
      boolean keepsModels) {
    this.uid = uid;
    this.spark = session.sparkContext();
    this.estimator = estimator;
    this.grid = List.copyOf(grid);
    this.evaluator = evaluator;
    this.keepsModels = keepsModels;
    this.numFolds = numFolds;
    this.threads = new FitThreads(session, Math.min(parallelism, this.grid.size()));
    this.progress = ProgressDisplay.open(uid);
    showCount(0);
  }

  /** Starts the search that a validator's params describe. */
  static <V extends ValidatorParams & HasParallelism & HasCollectSubModels> Search of(
      V validator, Dataset<?> dataset, int numFolds) {
    return new Search(
        validator.uid(),
        dataset.sparkSession(),
        validator.getEstimator(),
        List.of(validator.getEstimatorParamMaps()),
        validator.getEvaluator(),
        numFolds,
        validator.getParallelism(),
        validator.getCollectSubModels());
  }

  /** Returns the rows, cached until this is closed, in the partitions of {@code dataset.cache}. */
  public Dataset<Row> cache(Dataset<?> dataset) {
    if (isCached(dataset)) {
      return dataset.toDF();
    }
    // Spark finds caches by query plan. The marker keeps others from releasing this one, which
    // could change the partitions, and with them the folds, in the middle of the search.
    String marker = "triptych_search_marker";
    Dataset<Row> marked = dataset.withColumn(marker, lit(ThreadLocalRandom.current().nextLong()));
    marked.cache();
    onClose(marked::unpersist);
    return marked.drop(marker);
  }

  /** Like {@link #cache}, with the partitions of {@code dataset.rdd}, which may be fewer. */
  Dataset<Row> cacheAsPlanned(Dataset<?> dataset) {
    return cache(isCached(dataset) ? dataset : InternalRows.planned(dataset.toDF()));
  }

  /**
   * Like {@link #cache}, for rows that PySpark splits by adding a column of random numbers. Spark
   * draws one sequence of them for a table on the driver, but one per partition for its cache. Such
   * a table is therefore cached with the column, where the queries of the folds will find it.
   */
  public Dataset<Row> cacheForSplit(Dataset<?> dataset, Column random) {
    var rows = (org.apache.spark.sql.classic.Dataset<Row>) dataset.select("*");
    if (!(rows.queryExecution().optimizedPlan() instanceof LocalRelation computed)) {
      return cache(dataset);
    }
    Dataset<Row> local = org.apache.spark.sql.classic.Dataset.ofRows(rows.sparkSession(), computed);
    Dataset<Row> drawn = local.withColumn("triptych_search_random", random);
    if (!isCached(drawn)) {
      drawn.cache();
      onClose(drawn::unpersist);
    }
    return local;
  }

  private static boolean isCached(Dataset<?> dataset) {
    return !dataset.storageLevel().equals(StorageLevel.NONE());
  }

  /** Fits all candidates on the next fold, and returns their metrics in the order of the grid. */
  public double[] evaluate(Dataset<Row> training, Dataset<Row> validation) {
    FoldResults results = new FoldResults(grid.size(), keepsModels);
    List<Runnable> fits = new ArrayList<>();
    int fold = folds.size();
    for (CandidateGroup group :
        new StageTree(estimator, grid, evaluator, results).groups(training, validation)) {
      onClose(group::close);
      for (int candidate : group.candidates()) {
        fits.add(() -> fit(group, fold, candidate));
      }
    }
    threads.runAll(fits);
    folds.add(results);
    double best = results.metrics()[best(results.metrics())];
    progress.announce(String.format(Locale.ROOT, "best metric of fold %d: %.6g", fold + 1, best));
    return results.metrics();
  }

  /** Runs on a thread whose job description may be changed. */
  private void fit(CandidateGroup group, int fold, int candidate) {
    spark.setJobDescription(
        String.format(
            Locale.ROOT,
            "%s: fold %d of %d, candidate %d of %d",
            uid,
            fold + 1,
            numFolds,
            candidate + 1,
            grid.size()));
    group.evaluate(candidate);
    LOG.info("{}: {}", uid, showCount(numFitted.incrementAndGet()));
  }

  private String showCount(int count) {
    String inWords = count + " of " + numFolds * grid.size() + " fits";
    progress.counted(count, (double) numFolds * grid.size(), inWords);
    return inWords;
  }

  /** Returns whether an evaluated fold counts; one without positives has no AUC, for example. */
  public boolean definesMetric(int fold) {
    return folds.get(fold).definesMetric();
  }

  /** Returns the models of an evaluated fold in the order of the grid, if they are kept. */
  public Model<?>[] models(int fold) {
    return folds.get(fold).models();
  }

  /** Reports that the caller now fits this candidate on all rows. */
  public void reportChoice(int candidate, double metric) {
    progress.announce(
        String.format(
            Locale.ROOT,
            "fitting candidate %d of %d (metric %.6g) on all rows",
            candidate + 1,
            grid.size(),
            metric));
    progress.close(); // That fit shows its own progress.
  }

  /** Returns each candidate's mean metric over the folds that define it. */
  double[] meanMetrics() {
    List<FoldResults> counted = folds.stream().filter(FoldResults::definesMetric).toList();
    require(
        !counted.isEmpty(),
        "%s: no fold has validation rows that define the metric: they lack a class, distinct labels,"
            + " weight, or known users and items",
        uid);
    double[] means = new double[grid.size()];
    for (FoldResults fold : counted) {
      Arrays.setAll(means, k -> means[k] + fold.metrics()[k]);
    }
    Arrays.setAll(means, k -> means[k] / counted.size());
    return means;
  }

  /** Fits the candidate with the best mean metric. */
  Model<?> fitBest(Dataset<?> dataset) {
    double[] metrics = meanMetrics();
    int best = best(metrics);
    require(
        !Double.isNaN(metrics[best]),
        "%s: the metric of every candidate is NaN; look for NaN in the predictions and labels of the"
            + " validation rows",
        uid);
    reportChoice(best, metrics[best]);
    return estimator.fit(dataset, grid.get(best));
  }

  /** The first of equal metrics wins, and NaN loses to any number. */
  private int best(double[] metrics) {
    Comparator<Integer> ascending = Comparator.comparingDouble(k -> metrics[k]);
    Comparator<Integer> order = evaluator.isLargerBetter() ? ascending.reversed() : ascending;
    return IntStream.range(0, metrics.length)
        .filter(k -> !Double.isNaN(metrics[k]))
        .boxed()
        .min(order)
        .orElse(0);
  }

  private synchronized void onClose(Runnable cleanup) {
    if (isClosed) {
      cleanup.run();
    } else {
      cleanups.add(cleanup);
    }
  }

  /** Cancels the running fits, and releases everything that the search has cached. */
  @Override
  public synchronized void close() {
    isClosed = true;
    progress.close();
    threads.close();
    if (!spark.isStopped()) {
      cleanups.forEach(Runnable::run);
    }
    cleanups.clear();
  }
}
