package dev.triptych.ml.tuning;

import dev.triptych.spark.cluster.TreeReduction;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.function.Function0;

/** The sufficient statistics of a metric, for one model. */
interface MetricSums<S extends MetricSums<S>> extends Serializable {
  /** A rough size, which only decides whether executors merge the sums first. */
  long TYPICAL_BYTES = 4096;

  void add(Scores scores);

  void merge(S other);

  /** See {@link Metric#compute}. */
  OptionalDouble value();

  /** Returns the metric that takes one Spark job. */
  static <S extends MetricSums<S>> Metric metric(Function0<S> empty) {
    return (scores, numModels) -> {
      JavaRDD<List<S>> partitions =
          scores.mapPartitions(
              blocks -> {
                List<S> sums = new ArrayList<>();
                for (int k = 0; k < numModels; k++) {
                  sums.add(empty.call());
                }
                blocks.forEachRemaining(block -> sums.get(block.modelIndex).add(block));
                return List.of(sums).iterator();
              });
      List<S> totals =
          TreeReduction.reduce(
              partitions,
              (sums, others) -> {
                for (int k = 0; k < numModels; k++) {
                  sums.get(k).merge(others.get(k));
                }
                return sums;
              },
              numModels * TYPICAL_BYTES,
              TreeReduction.DEFAULT_DEPTH);
      return totals.stream().map(MetricSums::value).toList();
    };
  }
}
