package dev.triptych.spark.read;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.execution.SQLExecution;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Gives a session's SQL settings to the jobs of the current thread, until closed. Tasks read them
 * from their job's local properties, which Spark sets only during a DataFrame action; a job on an
 * RDD would parse dates, for example, with the defaults. Internal; public for the other modules and
 * Python.
 */
public final class SessionSettings implements AutoCloseable {
  private final SparkContext spark;
  private final Map<String, @Nullable String> previous = new HashMap<>();

  /** Sets the local properties. The same thread must close this. */
  public SessionSettings(SparkSession session) {
    spark = session.sparkContext();
    of(session)
        .forEach(
            (key, value) -> {
              previous.put(key, spark.getLocalProperty(key));
              spark.setLocalProperty(key, value);
            });
  }

  /** Runs jobs with the session's settings, and with the session as the active one. */
  public static <T> T during(SparkSession session, Supplier<T> jobs) {
    try (var unused = new SessionSettings(session)) {
      return session.withActive(jobs::get);
    }
  }

  /**
   * Returns rows that bring the settings to any later job, such as that of a model's summary. They
   * cannot reach a stage before a shuffle, which has only the properties of its job.
   */
  static <T> JavaRDD<T> attach(SparkSession session, JavaRDD<T> rows) {
    Map<String, String> settings = of(session);
    return rows.mapPartitions(
        partition -> {
          TaskContext task = TaskContext.get();
          // A DataFrame action brings the settings of its own session.
          if (task.getLocalProperty(SQLExecution.EXECUTION_ID_KEY()) == null) {
            task.getLocalProperties().putAll(settings);
          }
          return partition;
        },
        true);
  }

  /** Returns the settings that {@code SQLExecution.withSQLConfPropagated} passes on. */
  private static Map<String, String> of(SparkSession session) {
    Map<String, String> settings =
        new HashMap<>(CollectionConverters.asJava(session.sessionState().conf().getAllConfs()));
    settings.keySet().removeIf(key -> !key.startsWith("spark"));
    return settings;
  }

  @Override
  public void close() {
    previous.forEach(spark::setLocalProperty);
  }
}
