package dev.triptych.testing;

import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;

/** A setting of the planner in a shared Spark context, until closed. */
public final class TemporarySetting implements AutoCloseable {
  private final SparkConf conf;
  private final String key;

  private TemporarySetting(SparkContext spark, String key, String value) {
    this.conf = spark.conf().set(key, value);
    this.key = key;
  }

  /** Fixes the cores of an estimator's replicas, which get only one on small data. */
  public static TemporarySetting replicaCores(SparkContext spark, int cores) {
    return new TemporarySetting(
        spark, "spark.triptych.testing.replicaCores", String.valueOf(cores));
  }

  /** Declares links so slow that the planner places the servers in the executors. */
  public static TemporarySetting slowLinks(SparkContext spark) {
    return new TemporarySetting(spark, "spark.triptych.linkGbps", "0.001");
  }

  @Override
  public void close() {
    conf.remove(key);
  }
}
