package dev.triptych.spark.rdd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import org.apache.spark.SparkContext;
import org.junit.jupiter.api.Test;

class LateBlocksIT {
  @Test
  void aValueThatArrivesAfterTheRemovalIsRemovedToo() {
    SparkContext spark = SparkSessions.local().sparkContext();
    BlockStore removed = BlockStore.create(spark);
    BlockStore open = BlockStore.create(spark);
    removed.put(0, "early");
    removed.remove(spark);
    awaitRemoval(removed, 0);

    open.put(1, "kept");
    removed.put(1, "late");

    awaitRemoval(removed, 1);
    assertThat(open.get(1, String.class)).isEqualTo("kept");
    open.remove(spark);
  }

  private static void awaitRemoval(BlockStore store, int index) {
    await().atMost(Duration.ofSeconds(15)).until(() -> store.get(index, String.class) == null);
  }
}
