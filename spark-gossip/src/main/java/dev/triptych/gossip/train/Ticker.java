package dev.triptych.gossip.train;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.spark.util.ThreadUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs something again and again on a thread of its own, until it is closed. */
final class Ticker implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Ticker.class);

  private final ScheduledExecutorService thread;

  /** What is done again and again. */
  @FunctionalInterface
  interface Tick {
    void run() throws InterruptedException;
  }

  /**
   * @param name of the thread
   * @param millis from one end to the next beginning
   * @param tick whatever it throws is logged and ends nothing
   */
  Ticker(String name, long millis, Tick tick) {
    thread = ThreadUtils.newDaemonSingleThreadScheduledExecutor(name);
    var unused =
        thread.scheduleWithFixedDelay(
            () -> {
              try {
                tick.run();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt(); // it is being closed
              } catch (RuntimeException e) {
                log.warn("{}: a tick failed: {}", name, e.toString(), e);
              }
            },
            0,
            millis,
            TimeUnit.MILLISECONDS);
  }

  /** Returns when the task runs no more, or after five seconds; keeps the caller's interrupt. */
  @Override
  public void close() {
    thread.shutdownNow();
    try {
      thread.awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
