package dev.triptych.spark.cluster;

import java.util.Properties;
import java.util.concurrent.Callable;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.JobArtifactSet;
import org.apache.spark.JobArtifactState;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;

/**
 * The thread-local state that another thread needs to submit a caller's Spark jobs: local
 * properties, class loader and session artifacts. New threads do not inherit the artifacts, and a
 * job without them sends the jars and files of all Spark Connect sessions to the executors' shared
 * class loader. Internal; public for the command line.
 */
public final class JobContext {
  private final SparkContext spark;
  private final Properties properties;
  private final @Nullable ClassLoader loader;
  private final @Nullable JobArtifactState artifacts;

  private JobContext(SparkContext spark) {
    this.spark = spark;
    this.properties = (Properties) spark.getLocalProperties().clone();
    this.loader = Thread.currentThread().getContextClassLoader();
    var state = JobArtifactSet.getCurrentJobArtifactState();
    this.artifacts = state.isDefined() ? state.get() : null;
  }

  /** Captures the state of the current thread. */
  public static JobContext capture(SparkContext spark) {
    return new JobContext(spark);
  }

  /** Runs jobs with the captured state, and then restores that of the current thread. */
  public <T> T call(Callable<T> jobs) {
    Thread thread = Thread.currentThread();
    Properties previousProperties = spark.getLocalProperties();
    ClassLoader previousLoader = thread.getContextClassLoader();
    spark.setLocalProperties((Properties) properties.clone());
    thread.setContextClassLoader(loader);
    try {
      return JobArtifactSet.withActiveJobArtifactState(artifacts, () -> unchecked(jobs));
    } finally {
      thread.setContextClassLoader(previousLoader);
      spark.setLocalProperties(previousProperties);
    }
  }

  private static <T> T unchecked(Callable<T> jobs) {
    try {
      return jobs.call();
    } catch (Exception e) {
      return ExceptionUtils.rethrow(e);
    }
  }
}
