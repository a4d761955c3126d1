package dev.triptych.spark.read;

import java.io.Serializable;
import java.util.List;
import java.util.function.BiFunction;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.util.SerializableConfiguration;

/** Runs checks of a file system, on the calling thread or in a Spark job. */
final class FileTasks {
  /** Returns what is wrong with an item, or an empty string. */
  interface Check<T> extends BiFunction<T, Configuration, String>, Serializable {}

  private FileTasks() {}

  /** Returns the first result that is not empty, or else an empty string. */
  static <T extends Serializable> String firstProblem(
      SparkSession spark, Configuration hadoop, List<T> items, boolean onDriver, Check<T> check) {
    SerializableConfiguration shared = new SerializableConfiguration(hadoop);
    JavaSparkContext context = JavaSparkContext.fromSparkContext(spark.sparkContext());
    List<String> problems =
        onDriver
            ? items.stream().map(item -> check.apply(item, hadoop)).toList()
            : context
                .parallelize(items, Math.min(items.size(), 4 * context.defaultParallelism()))
                .map(item -> check.apply(item, shared.value()))
                .collect();
    return problems.stream().filter(problem -> !problem.isEmpty()).findFirst().orElse("");
  }
}
