package dev.triptych.gossip.train;

import dev.triptych.spark.rdd.BlockStore;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.Desk.Question;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.worker.TaskWait;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Assigns indices in a {@link BlockStore}, so that two attempts of a task never share a block. */
final class BlockNumbers {
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(30);

  private BlockNumbers() {}

  record Reserve(int count) implements Question<Reserved> {}

  record Reserved(int first) {}

  /** Answers reservations on the driver; all jobs that write to one store share {@code next}. */
  static void serve(Desk desk, AtomicInteger next) {
    desk.answer(
        Reserve.class,
        request ->
            CompletableFuture.completedFuture(new Reserved(next.getAndAdd(request.count()))));
  }

  /** Returns the first of {@code count} consecutive unused indices. */
  static int reserve(DeskAddress driver, Endpoint endpoint, int count) throws InterruptedException {
    return TaskWait.forValue(
            driver.ask(endpoint, "block numbers", new Reserve(count), REPLY_TIMEOUT))
        .first();
  }
}
