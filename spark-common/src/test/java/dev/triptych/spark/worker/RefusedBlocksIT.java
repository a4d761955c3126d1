package dev.triptych.spark.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.testing.SparkSessions;
import java.util.List;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.storage.BlockManager;
import org.apache.spark.storage.BlockManagerDecommissioner;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import scala.Option;

@Timeout(60)
class RefusedBlocksIT {
  @Test
  void rowsThatADecommissioningExecutorCannotCacheAreStillRead() {
    JavaSparkContext spark = SparkSessions.localContext();
    JavaRDD<Integer> cached = spark.parallelize(List.of(1, 2, 3), 2).cache();
    BlockManager blocks = SparkEnv.get().blockManager();
    blocks.decommissioner_$eq(
        Option.apply(new BlockManagerDecommissioner(spark.getConf(), blocks)));
    try {
      assertThat(GroupedRdd.concat(cached, new int[][] {{0, 1}}).collect())
          .containsExactly(1, 2, 3);
    } finally {
      blocks.decommissioner_$eq(Option.empty());
      cached.unpersist();
    }
  }
}
