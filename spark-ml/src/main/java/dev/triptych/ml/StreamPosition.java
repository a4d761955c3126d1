package dev.triptych.ml;

import dev.triptych.ml.history.LearnerFolder;
import dev.triptych.ml.history.Version.LearnedBatch;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The micro-batch that a streaming query is processing. Spark never sends a committed one again, so
 * a folder that is behind its query cannot catch up.
 *
 * @param query the ID, which stays the same across restarts
 * @param number Spark's ID of the batch; a program may give the learner another
 */
record StreamPosition(String query, long number) {
  private static final Logger LOG = LoggerFactory.getLogger(StreamPosition.class);

  /** Returns null unless a streaming query runs this thread. */
  static @Nullable StreamPosition of(SparkContext spark) {
    String query = spark.getLocalProperty("sql.streaming.queryId");
    String number = spark.getLocalProperty("streaming.sql.batchId");
    return query == null || number == null
        ? null
        : new StreamPosition(query, Long.parseLong(number));
  }

  /**
   * Fails if the folder lacks batches that a rollback has undone, or from before the query's last
   * start. The program itself has skipped any others.
   */
  void check(LearnerFolder folder, long id, List<LearnedBatch> undone) {
    List<Long> skipped =
        undone.stream()
            .filter(each -> query.equals(each.query()))
            .map(LearnedBatch::id)
            .takeWhile(each -> each != id)
            .toList();
    if (!skipped.isEmpty()) {
      long last = skipped.get(skipped.size() - 1);
      throw new IllegalStateException(
          "%s: a rollback has undone batches %s to %s of the query, which Spark does not send again; learn them outside the query. An empty batch with ID %s gives them up"
              .formatted(folder, skipped.get(0), last, last));
    }
    long marked = folder.latestPassed();
    LongStream learned =
        folder.history().stream().mapToLong(LearnedBatch::id).filter(each -> id == number);
    long latest =
        LongStream.concat(learned, LongStream.of(marked))
            .filter(each -> each <= number)
            .reduce(-1, Math::max);
    // Earlier releases did not record the position of a program with its own IDs.
    boolean isUnknown = id != number && latest < 0 && !folder.history().isEmpty();
    if (latest + 1 >= number || isUnknown) {
      return;
    }
    if (hasProcessed(latest + 1)) {
      LOG.warn(
          "{}: the program has skipped batches {} to {}; pass them without rows, or a restart after one fails",
          folder,
          latest + 1,
          number - 1);
    } else if (folder.history().isEmpty()) {
      throw new IllegalStateException(
          "%s has no model, but the query resumes at batch %s; check the path or restore the folder. To start again, use a new checkpointLocation, or learn a batch with ID %s outside the query"
              .formatted(folder, number, number - 1));
    } else {
      throw new IllegalStateException(
          "%s lacks batches %s to %s of the query, which Spark does not send again; restore the latest folder, or learn them outside the query. An empty batch with ID %s gives them up"
              .formatted(folder, latest + 1, number - 1, number - 1));
    }
  }

  /** Returns true if the query has processed this batch since it was last started. */
  private boolean hasProcessed(long batch) {
    SparkSession session = SparkSession.getDefaultSession().getOrElse(SparkSession::active);
    StreamingQuery running = session.streams().get(query);
    return running != null
        && Arrays.stream(running.recentProgress()).anyMatch(p -> p.batchId() == batch);
  }
}
