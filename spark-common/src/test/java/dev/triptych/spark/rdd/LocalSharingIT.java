package dev.triptych.spark.rdd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.testing.SparkSessions;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.apache.commons.lang3.SerializationUtils;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.junit.jupiter.api.Test;

/** In local mode, large values pass between the driver and its tasks without copies. */
class LocalSharingIT {
  private final JavaSparkContext spark = SparkSessions.localContext();

  @Test
  void tasksReadABroadcastThatCannotBeSerialized() {
    Object value = new Object();
    Broadcast<Object> shared = Broadcasts.of(spark.sc(), value);
    Broadcast<Object> other = Broadcasts.of(spark.sc(), "other");

    List<String> seen =
        Broadcasts.destroyAfter(
            shared,
            () ->
                spark
                    .parallelize(List.of(1, 2), 2)
                    .map(task -> shared.value() + " " + other.value())
                    .collect());

    assertThat(seen).containsExactly(value + " other", value + " other");
    other.destroy();
  }

  @Test
  void aLateTaskDoesNotFindADestroyedBroadcast() {
    Broadcast<String> shared = Broadcasts.of(spark.sc(), "value");
    Broadcast<String> inTask = SerializationUtils.roundtrip(shared);
    shared.destroy();

    assertThatThrownBy(inTask::value).hasMessageContaining("released");
  }

  @Test
  void aValueThatWasHandedOverIsTakenOnce() {
    BlockStore store = BlockStore.create(spark.sc());
    AtomicInteger value = new AtomicInteger();
    store.handOver(0, value);

    assertThat(store.take(0, AtomicInteger.class)).isSameAs(value);
    assertThat(store.take(0, AtomicInteger.class)).isNull();
    store.remove(spark.sc());
  }

  @Test
  void aValueThatWasHandedOverCanBeCopiedForEveryRetry() {
    BlockStore store = BlockStore.create(spark.sc());
    UnaryOperator<AtomicInteger> copier = kept -> new AtomicInteger(kept.get());
    store.handOver(0, new AtomicInteger(1));
    store.copy(0, AtomicInteger.class, copier).set(2);

    assertThat(store.copy(0, AtomicInteger.class, copier)).hasValue(1);
    store.remove(spark.sc());
  }

  @Test
  void takingACopyLeavesTheStoredValueForARetry() {
    BlockStore store = BlockStore.create(spark.sc());
    store.put(0, new AtomicInteger(1));
    store.take(0, AtomicInteger.class).set(2);

    assertThat(store.take(0, AtomicInteger.class)).hasValue(1);
    store.remove(spark.sc());
  }
}
