package dev.triptych.cli;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.spark.util.SignalUtils;
import org.jspecify.annotations.Nullable;

/**
 * While open, turns the first Ctrl-C into a request to stop; a second one ends the process. A
 * shutdown hook could not save the results, because Spark's tasks fail once the JVM shuts down.
 */
final class CtrlC implements AutoCloseable {
  /** A launcher may forward the signal that the terminal has already delivered. */
  private static final long ECHO_MILLIS = 1000;

  private static final AtomicReference<@Nullable Runnable> ACTION = new AtomicReference<>();
  private static final AtomicLong HANDLED_AT = new AtomicLong();

  static {
    SignalUtils.register("INT", CtrlC::handle);
  }

  /** Returns false to let the JVM exit. */
  private static synchronized boolean handle() {
    Runnable stop = ACTION.getAndSet(null);
    if (stop != null) {
      HANDLED_AT.set(System.currentTimeMillis());
      stop.run();
    }
    return stop != null || System.currentTimeMillis() - HANDLED_AT.get() < ECHO_MILLIS;
  }

  CtrlC(Runnable stop) {
    ACTION.set(stop);
  }

  @Override
  public void close() {
    ACTION.set(null);
  }
}
