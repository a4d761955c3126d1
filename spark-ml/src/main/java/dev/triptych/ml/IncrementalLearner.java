package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.incremental.BatchProblem;
import dev.triptych.core.model.Model;
import dev.triptych.core.training.Decision;
import dev.triptych.ml.Incremental.Learnable;
import dev.triptych.ml.history.LearnerFolder;
import dev.triptych.ml.history.TableHeader;
import dev.triptych.ml.history.Version;
import dev.triptych.ml.history.Version.LearnedBatch;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.spark.rdd.LocalClasses;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.ml.PipelineStage;
import org.apache.spark.ml.classification.Classifier;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a model current from one batch after another, in a folder that outlives the process. Get
 * one from an estimator's {@code incremental}. Needs an active Spark session. Thread-safe.
 *
 * <pre>
 * IncrementalLearner&lt;LogisticRegressionModel&gt; learner = new LogisticRegression().incremental(folder);
 * stream.writeStream().foreachBatch(learner::update).start();
 * </pre>
 *
 * @param <M> the class of the model
 */
public final class IncrementalLearner<M extends org.apache.spark.ml.Model<M>> {
  private static final Logger LOG = LoggerFactory.getLogger(IncrementalLearner.class);

  private final ModeParams<?> params;
  private final Learnable learnable;
  private final LearnerFolder folder;
  private @Nullable Double halfLife;
  private @Nullable Integer keptRows;
  private @Nullable Integer expireAfter;

  IncrementalLearner(Incremental<M> estimator, String path) {
    params = (ModeParams<?>) estimator.copy(ParamMap.empty());
    learnable = ((Incremental<?>) params).learnable();
    for (String name :
        List.of("checkpointDir", "resumeFrom", "validationIndicatorCol", "validationFraction")) {
      Learnable.refuse(params.isSet(params.getParam(name)), name);
    }
    Learnable.refuse(params.isModelParallel(), "syncParallelism model");
    folder = folder(path, true);
  }

  private static LearnerFolder folder(String path, boolean hasRows) {
    return new LearnerFolder(
        path, HadoopConf.withUmask(SparkSession.active().sessionState().newHadoopConf()), hasRows);
  }

  /** Returns the learner in a folder, with the params of its latest batch. */
  @SuppressWarnings("unchecked") // The caller knows what the folder has.
  public static <M extends org.apache.spark.ml.Model<M>> IncrementalLearner<M> load(String path) {
    return ((Incremental<M>) SavedParams.estimator(folder(path, false).requireVersion()))
        .incremental(path);
  }

  /**
   * Lets the weight of earlier rows halve with every so many batches; infinity keeps it. If not
   * set, as for the latest batch in the folder, and at first infinite.
   */
  public synchronized IncrementalLearner<M> setHalfLife(double batches) {
    require(batches >= 0.1, "halfLife: expected at least 0.1 batches, got %s", batches);
    halfLife = batches;
    return this;
  }

  /**
   * Limits the sample of earlier rows that the folder keeps, and that is trained with each batch.
   * With 0, the next batch deletes the sample, and every batch must be representative. If not set,
   * as for the latest batch in the folder, and at first 10,000.
   */
  public synchronized IncrementalLearner<M> setKeptRows(int rows) {
    require(rows >= 0 && rows <= 1_000_000, "keptRows: expected 0 to 1000000 rows, got %s", rows);
    keptRows = rows;
    return this;
  }

  /**
   * Lets a learner on IDs drop those that so many batches in a row have lacked; 0 keeps them. If
   * not set, as for the latest batch in the folder, and at first 0.
   */
  public synchronized IncrementalLearner<M> setExpireAfter(int batches) {
    require(
        params instanceof EmbeddingEstimator,
        "expireAfter: only the estimators on IDs drop entries; use halfLife to fade earlier rows");
    require(
        batches >= 0, "expireAfter: expected a number of batches, or 0 for never, got %s", batches);
    expireAfter = batches;
    return this;
  }

  /**
   * Scores a batch, learns from it and saves the result, unless it is empty or its ID has been
   * learned. If this throws, the model is unchanged, unless storage failed just after saving it;
   * either way, send the batch again.
   *
   * @throws IllegalArgumentException if the batch is invalid
   * @throws IllegalStateException if another learner has written since this one did, or the folder
   *     lacks earlier batches of the streaming query
   */
  public synchronized void update(Dataset<?> batch, long batchId) {
    LocalClasses.requireShared(batch.sparkSession().sparkContext());
    try {
      Version latest = folder.refreshToWrite();
      if (latest != null) {
        kind(latest);
      }
      StreamPosition stream = StreamPosition.of(batch.sparkSession().sparkContext());
      if (stream != null) {
        stream.check(folder, batchId, latest == null ? List.of() : latest.undone());
      }
      long begin = System.nanoTime();
      ((PipelineStage) params).transformSchema(batch.schema());
      LearnerBatch rows = learnable.rows().apply(batch, folder);
      Solver.with(batch, rows, open -> learn(open, batch, batchId, stream, latest, begin));
      if (stream != null && stream.number() != batchId) {
        folder.recordPassed(stream.number());
      }
    } catch (Exception e) { // Spark throws checked exceptions without declaring them.
      throw BadBatch.rethrow(batchId, e);
    }
  }

  private boolean learn(
      LearnerBatch rows,
      Dataset<?> batch,
      long id,
      @Nullable StreamPosition stream,
      @Nullable Version latest,
      long begin) {
    // Also a replay is read, because Spark commits a stateful query only after that.
    DatasetStatistics seen = rows.statistics();
    String query = stream == null ? null : stream.query();
    if (seen.numRows() == 0 && (stream != null || latest != null)) {
      folder.recordPassed(stream == null ? id : stream.number());
    }
    List<LearnedBatch> undone = latest == null ? List.of() : latest.undone();
    int resent = ListUtils.indexOf(undone, each -> each.id() == id);
    if (seen.numRows() == 0 && resent >= 0) {
      folder.restore(
          folder.history().get(folder.history().size() - 1).id(),
          undone.subList(resent + 1, undone.size()));
    }
    String checksum = seen.numRows() == 0 ? "" : rows.checksum();
    if (seen.numRows() == 0 || BadBatch.isReplay(folder.history(), id, checksum, query)) {
      LOG.info("{}: skipping batch {}, which is empty or has been learned", folder, id);
      return false;
    }
    int numClasses = latest != null ? latest.numClasses() : numClasses(seen, batch);
    if (latest != null) {
      BadBatch.requireShape(latest, seen);
    }
    Model kind = learnable.model().apply(numClasses);
    Double given = halfLife != null || latest == null ? halfLife : latest.halfLife();
    double fading = Objects.requireNonNullElse(given, Double.POSITIVE_INFINITY);
    Integer limit = keptRows != null || latest == null ? keptRows : latest.keptRows();
    BatchTraining.Result result =
        new BatchTraining(params, learnable, fading, limit)
            .train(rows, kind, latest, folder.position(), rows.known(folder.rows()), folder.kept());
    BatchProblem.Update update = result.update();
    TableHeader table = latest == null ? null : latest.table();
    int expiry = Objects.requireNonNullElse(expireAfter, table == null ? 0 : table.expireAfter());
    LearnerBatch.Saved saved = rows.save(update.rows(), expiry);
    LearnedBatch line =
        new LearnedBatch(
            id,
            seen.numRows(),
            update.numNewFeatures(),
            latest == null ? null : (Double) update.loss(),
            (double) (System.nanoTime() - begin) / 1e9,
            checksum,
            query);
    folder.append(
        new Version(
            Version.FORMAT,
            latest == null ? 1 : latest.number() + 1,
            0,
            params.getClass().getName(),
            SavedParams.of(params),
            SavedParams.describe(params, kind),
            numClasses,
            SavedParams.lossName(kind),
            Double.isFinite(fading) ? (Double) fading : null,
            limit,
            update.totals(),
            ListUtils.union(saved.plan(), result.plan()),
            List.of(line),
            null,
            undone.stream().filter(each -> each.id() != id).toList(),
            saved.table()),
        saved.rows(),
        update.kept());
    if (update.warning() != null) {
      LOG.warn("{}: batch {}: {}", folder, id, update.warning());
    }
    return true;
  }

  private int numClasses(DatasetStatistics seen, Dataset<?> batch) {
    return params instanceof Classifier<?, ?, ?> classifier
        ? Math.max(
            learnable.initial() == null ? 2 : Math.max(2, learnable.initial().numClasses()),
            seen.numClasses(batch.schema().apply(classifier.getLabelCol())))
        : 0;
  }

  /** Returns the estimator's model, which must be the one in the folder. */
  private Model kind(Version saved) {
    Model kind = learnable.model().apply(Math.max(2, saved.numClasses()));
    String own = SavedParams.describe(params, kind);
    require(
        own.equals(saved.model()),
        "%s has a model of %s, but this is %s; use the same params, or another folder",
        folder,
        saved.model(),
        own);
    return kind;
  }

  /**
   * Returns to the state after a batch, so that the later IDs can be sent again. At least the
   * latest seven batches can be undone. If this throws, either all or none of them are.
   *
   * @throws IllegalArgumentException if the batch has not been learned, or its state is gone
   */
  public synchronized void rollback(long batchId) {
    folder.refreshToWrite();
    Version latest = folder.requireVersion();
    List<LearnedBatch> history = folder.history();
    int position = ListUtils.indexOf(history, each -> each.id() == batchId);
    require(
        position >= 0,
        "rollback: expected the ID of a batch in the history of %s, such as %d, got %d",
        folder,
        history.get(Math.max(0, history.size() - 2)).id(),
        batchId);
    if (position < history.size() - 1) {
      folder.restore(
          batchId,
          Stream.concat(
                  history.stream().skip(position + 1L).filter(each -> each.query() != null),
                  latest.undone().stream())
              .toList());
    }
  }

  /** Returns the latest complete model in the folder, which another process may be writing to. */
  @SuppressWarnings("unchecked") // The estimator's kind of model determines the class.
  public synchronized M model() {
    Version latest = folder.requireVersion();
    long[] keys = folder.rows().keys();
    Model trained = kind(latest).withNumFeatures(keys.length);
    double[] weights = folder.rows().weights(trained, keys, latest.totals());
    var model = learnable.conversion().of(trained, weights, keys, folder);
    return (M) params.copyValues(model, ParamMap.empty());
  }

  /**
   * Returns the latest 10,000 batches, in the order in which they were learned. The columns are
   * {@code batchId}, {@code rows}, {@code newFeatures}, {@code loss} (before the batch was learned;
   * null for the first) and {@code seconds}.
   */
  public synchronized Dataset<Row> history() {
    folder.refresh();
    return SparkSession.active()
        .createDataFrame(
            folder.history().stream()
                .map(
                    b ->
                        RowFactory.create(b.id(), b.rows(), b.newFeatures(), b.loss(), b.seconds()))
                .toList(),
            StructType.fromDDL(
                "batchId long, rows long, newFeatures int, loss double, seconds double"));
  }

  /** Returns the plan that the latest batch followed. */
  public synchronized String explain() {
    return Decision.text(folder.requireVersion().plan());
  }
}
