package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.ml.history.LearnerFolder;
import dev.triptych.ml.history.Version;
import dev.triptych.ml.history.Version.LearnedBatch;
import dev.triptych.spark.files.UrlPasswords;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.SparkThrowable;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.AnalysisException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Recognizes the batches that a learner must not learn from. */
final class BadBatch {
  private static final Logger LOG = LoggerFactory.getLogger(BadBatch.class);

  private BadBatch() {}

  /**
   * Returns a summary that does not depend on the order or the partitions of the rows. Folders of
   * format 1 have it without the last part.
   */
  static String checksum(LearnerBatch batch) {
    long[] keys = batch.keys(new long[0]);
    DatasetStatistics seen = batch.statistics();
    long occurrences = 0;
    for (int j = 0; j < keys.length; j++) {
      occurrences += new SplittableRandom(keys[j]).nextLong() * seen.features().numNonZeros(j);
    }
    return String.format(
        Locale.ROOT,
        "%d %016x %.7g %.7g %s",
        seen.numRows(),
        occurrences,
        seen.labels().meanSquaredNorm(),
        seen.features().meanSquaredNorm(),
        checksum(batch.blocks()));
  }

  /** Returns the sum of the rows' hashes; a Spark job. */
  static String checksum(JavaRDD<ExampleBlock> rows) {
    return String.format(Locale.ROOT, "%016x", rows.map(BadBatch::hash).fold(0L, Long::sum));
  }

  /** Rounds to float32, because the last bits of an aggregate differ from run to run. */
  private static long hash(ExampleBlock block) {
    long sum = 0;
    for (int r = 0; r < block.numRows(); r++) {
      long row = hash(-1, block.label(r)) + hash(-2, block.weight(r));
      for (int k = 0, length = block.rowLength(r); k < length; k++) {
        row += hash(block.columnAt(r, k), block.valueAt(r, k));
      }
      sum += IndexPermutation.mix(row);
    }
    return sum;
  }

  private static long hash(long column, double value) {
    return value == 0
        ? 0
        : IndexPermutation.mix((column << 32) + Float.floatToIntBits((float) value));
  }

  /**
   * Returns true if a batch with this ID has been learned. Only a streaming query may replay it
   * with other rows, since it could not continue otherwise.
   */
  static boolean isReplay(
      List<LearnedBatch> history, long id, String checksum, @Nullable String query) {
    Optional<LearnedBatch> learned = history.stream().filter(batch -> batch.id() == id).findAny();
    if (learned.isEmpty()) {
      require(
          history.size() < LearnerFolder.MAX_HISTORY
              || history.stream().anyMatch(batch -> batch.id() < id),
          "its ID is older than the history, so it may have been learned; use a higher ID for new rows");
    } else if (!checksum.startsWith(learned.get().checksum())) {
      require(
          query != null && query.equals(learned.get().query()),
          "other rows have been learned under this ID; use a new ID, and in a stream keep the checkpointLocation or add an offset to the IDs");
      LOG.warn(
          "skipping batch {}, which was learned with other rows before the query restarted", id);
    }
    return learned.isPresent();
  }

  static void requireShape(Version latest, DatasetStatistics seen) {
    require(
        seen.numFeatures() == latest.totals().numFeatures(),
        "expected vectors of size %d as before, got %d; hash new features into a fixed size, as FeatureHasher does",
        latest.totals().numFeatures(),
        seen.numFeatures());
    require(
        seen.classWeights().length <= latest.numClasses(),
        "expected labels below %d as in the first batch, got %d; start in a new folder with all classes in the first batch or in the label's metadata",
        latest.numClasses(),
        seen.classWeights().length - 1);
  }

  /**
   * Throws one line if the batch caused the failure, and otherwise the failure. Never returns.
   *
   * <p>A streaming query stops by cancelling its jobs and interrupting its thread, and fails unless
   * it recognizes the result. Interruptions and cancellations are therefore thrown unwrapped.
   */
  static RuntimeException rethrow(long id, Exception failure) {
    Throwable root = ExceptionUtils.getRootCause(failure);
    if (Thread.interrupted()
        || ExceptionUtils.indexOfType(failure, InterruptedException.class) >= 0) {
      LOG.debug("batch {} was interrupted", id, failure);
      Exception stop = new InterruptedException("batch " + id + " was interrupted");
      // For Python, Spark matches the trace with a pattern that overflows the stack on long text.
      stop.setStackTrace(new StackTraceElement[0]);
      return ExceptionUtils.rethrow(stop);
    } else if (root instanceof SparkThrowable job
        && "SPARK_JOB_CANCELLED".equals(job.getCondition())) {
      return ExceptionUtils.rethrow(root);
    }
    for (Throwable cause : ExceptionUtils.getThrowables(failure)) {
      if (cause instanceof IllegalArgumentException
          || cause instanceof AnalysisException
          || (cause instanceof SparkThrowable spark
              && "USER_RAISED_EXCEPTION".equals(spark.getCondition()))) {
        String reason =
            InvalidInputException.firstLine(cause)
                .replaceAll("^\\[\\S+] |^requirement failed: | SQLSTATE.*", "");
        throw new InvalidInputException(
            "batch " + id + " was not learned: " + UrlPasswords.hidden(reason));
      }
    }
    return ExceptionUtils.rethrow(failure);
  }
}
