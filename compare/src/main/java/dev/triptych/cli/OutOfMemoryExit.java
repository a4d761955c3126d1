package dev.triptych.cli;

import org.apache.spark.SparkEnv;

/**
 * Ends a Spark driver when a background thread runs out of memory. If that thread was fetching a
 * task's result, Spark would wait for the result forever.
 */
final class OutOfMemoryExit {
  static final String MESSAGE =
      "out of memory; increase the heap with TRIPTYCH_JAVA_OPTS=-Xmx8g or"
          + " spark.driver.memory, or check whether a wrong feature index makes the model too"
          + " large";

  private OutOfMemoryExit() {}

  static void install() {
    Thread.UncaughtExceptionHandler previous = Thread.getDefaultUncaughtExceptionHandler();
    Thread exit = new Thread(() -> System.exit(ExitStatus.INTERNAL_ERROR), "triptych-exit");
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, failure) -> {
          if (failure instanceof OutOfMemoryError && SparkEnv.get() != null) {
            startOnce(exit);
          } else if (previous != null) {
            previous.uncaughtException(thread, failure);
          } else {
            System.err.print("Exception in thread \"" + thread.getName() + "\" ");
            failure.printStackTrace();
          }
        });
  }

  /** The failed thread must not exit itself, because shutdown hooks may wait for it. */
  private static synchronized void startOnce(Thread exit) {
    try {
      if (exit.getState() == Thread.State.NEW) {
        System.err.println("triptych: " + MESSAGE);
        exit.start();
      }
    } catch (OutOfMemoryError again) {
      Runtime.getRuntime().halt(ExitStatus.INTERNAL_ERROR);
    }
  }
}
