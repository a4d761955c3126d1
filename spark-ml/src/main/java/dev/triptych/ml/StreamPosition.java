package dev.triptych.ml;

import dev.triptych.ml.history.LearnerFolder;
import dev.triptych.ml.history.Version.LearnedBatch;
import java.util.Arrays;
import java.util.OptionalLong;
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
   * Fails if a restarted query finds an empty folder. Other gaps only cause a warning, because the
   * program may have skipped those batches.
   */
  void check(LearnerFolder folder, long id) {
    OptionalLong learned =
        folder.history().stream()
            .filter(b -> query.equals(b.query()))
            .mapToLong(LearnedBatch::id)
            .max();
    if (number == 0 || (learned.isPresent() && learned.getAsLong() + 1 >= id)) {
      return;
    }
    long latest = Math.max(learned.orElse(-1), folder.latestEmpty());
    if (latest < 0 && folder.history().isEmpty() && !hasRunFromTheStart()) {
      throw new IllegalStateException(
          "%s has no model, but the query resumes at batch %s; check the path or restore the folder. To start again, use a new checkpointLocation, or learn a first batch outside the query"
              .formatted(folder, number));
    } else if (id == number && id > latest + 1) {
      LOG.warn(
          "{}: the model lacks batches {} to {} of the query; unless they were skipped on purpose, restore the latest folder",
          folder,
          latest + 1,
          id - 1);
    }
  }

  private boolean hasRunFromTheStart() {
    SparkSession session = SparkSession.getDefaultSession().getOrElse(SparkSession::active);
    StreamingQuery running = session.streams().get(query);
    return running != null
        && Arrays.stream(running.recentProgress()).anyMatch(p -> p.batchId() == 0);
  }
}
