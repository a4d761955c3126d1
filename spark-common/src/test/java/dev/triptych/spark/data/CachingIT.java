package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.testing.SparkSessions;
import java.util.List;
import java.util.Set;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Test;

class CachingIT {
  @Test
  void aCopyWhoseFirstJobFailsDoesNotStayCached() {
    JavaSparkContext spark = SparkSessions.localContext();
    JavaRDD<ExampleBlock> unreadable =
        spark
            .parallelize(List.of(1), 1)
            .map(
                unused -> {
                  throw new IllegalStateException("unreadable");
                });
    TrainingData data = TrainingData.of(unreadable, 3, new long[] {10}, 30, 1);
    data.unpersist();
    Set<Integer> before = Set.copyOf(spark.getPersistentRDDs().keySet());
    for (Runnable copy :
        List.<Runnable>of(
            () -> data.replacedBy(block -> block, DataSummary.Statistics.NONE),
            () -> data.rows.filledCopy(1),
            // So large a copy is filled at once.
            () -> data.rows.replaceStorage(1L << 33))) {
      assertThatThrownBy(copy::run).hasMessageContaining("unreadable");
      assertThat(spark.getPersistentRDDs().keySet()).isSubsetOf(before);
    }
  }
}
