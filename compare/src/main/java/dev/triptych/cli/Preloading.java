package dev.triptych.cli;

/**
 * Initializes two slow parts of Spark on a second core, while the session starts. Each takes over a
 * second in a new JVM. Spark's Scala objects are left out: they depend on each other in cycles, so
 * initializing them on two threads could deadlock.
 */
final class Preloading {
  /** SQL's {@code lower} needs this class, which converts every Unicode character when loaded. */
  private static final String CASE_MAPPINGS =
      "org.apache.spark.sql.catalyst.util.CollationAwareUTF8String";

  private Preloading() {}

  /** Call it after creating a {@code SparkConf}, which initializes Scala's library. */
  static void start() {
    if (Runtime.getRuntime().availableProcessors() > 1) {
      Thread thread = new Thread(Preloading::run, "triptych-preloading");
      thread.setDaemon(true);
      thread.start();
    }
  }

  private static void run() {
    try {
      // Every session registers MLlib's SQL functions through Scala's reflection.
      scala.reflect.runtime.package$.MODULE$.universe();
      // Only some tables need it, and of two cores the JIT compilers keep one busy.
      if (Runtime.getRuntime().availableProcessors() > 2) {
        Class.forName(CASE_MAPPINGS);
      }
    } catch (ClassNotFoundException | LinkageError ignored) {
      // Another version of Spark may do without these classes.
    }
  }
}
