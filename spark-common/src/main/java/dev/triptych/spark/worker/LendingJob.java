package dev.triptych.spark.worker;

import dev.triptych.spark.cluster.JobContext;
import dev.triptych.spark.rdd.Placement;
import java.util.Collections;
import java.util.List;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaFutureAction;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.jspecify.annotations.Nullable;

/** The Spark job whose tasks lend their slots to a gang; see {@link LentCores}. Thread-safe. */
final class LendingJob {
  private final SparkContext spark;
  private final JobContext caller;
  private final String gang;
  private @Nullable JavaFutureAction<Void> job;

  /** Takes the scheduler pool, the job group and the session from the current thread. */
  LendingJob(SparkContext spark, String gang) {
    this.spark = spark;
    this.caller = JobContext.capture(spark);
    this.gang = gang;
  }

  /** Starts one task at each location, from any thread. */
  synchronized void start(List<String> locations) {
    cancel();
    job = caller.call(() -> submit(locations));
  }

  private JavaFutureAction<Void> submit(List<String> locations) {
    spark.setJobDescription("further cores of the replicas");
    JavaRDD<String> slots =
        JavaSparkContext.fromSparkContext(spark)
            .parallelize(Collections.nCopies(locations.size(), gang), locations.size());
    return Placement.preferring(slots, locations).foreachAsync(LentCores::lend);
  }

  /** Frees the slots until the next start, and drops the tasks that still wait for one. */
  synchronized void cancel() {
    if (job != null && !job.isDone()) {
      job.cancel(false);
    }
  }
}
