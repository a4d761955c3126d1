package dev.triptych.spark.rdd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Prior;
import dev.triptych.testing.SparkSessions;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.apache.commons.lang3.SerializationUtils;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Test;

class ExecutorValueIT {
  private static final int LENGTH = 100_000;

  @Test
  void aPriorStaysOutOfTheClosureAndTasksShareOneCopy() {
    JavaSparkContext spark = SparkSessions.localContext();
    double[] ones = new double[LENGTH];
    Arrays.fill(ones, 1);
    Prior prior = new Prior(new double[LENGTH], new double[LENGTH], ones, null);

    try (ExecutorValue<Prior> shared = new ExecutorValue<>(spark.sc(), prior, LENGTH)) {
      Objective objective =
          new Objective(new LinearModel(new LogisticLoss(), LENGTH, false), 0)
              .withPrior(prior, ones)
              .withPriorFrom(shared::get)
              .withTraceStride(2);
      JavaRDD<Integer> tasks = spark.parallelize(List.of(1, 2, 3), 3);

      assertThat(SerializationUtils.serialize(objective))
          .hasSizeLessThan(2 * Double.BYTES * LENGTH);
      assertThat(tasks.map(task -> objective.penalty(objective.prior().diagonal())).collect())
          .containsOnly(LENGTH / 2.0);
      assertThat(
              Set.copyOf(tasks.map(task -> System.identityHashCode(objective.prior())).collect()))
          .hasSize(1);
    }
  }
}
