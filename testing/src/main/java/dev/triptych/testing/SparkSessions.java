package dev.triptych.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.launcher.JavaModuleOptions;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * Spark for tests. Methods without arguments return a shared session, which the caller must not
 * stop; the others start one that the caller closes. Spark allows one context per JVM, so asking
 * for another kind of session stops the shared one. The test classes of a JVM run sequentially.
 */
public final class SparkSessions {
  private static final String FOUR_SLOTS = "local[4,4]";
  private static final String TWO_SLOTS = "local[2,4]";
  private static final String INHERITED =
      "-Duser\\.(language|country|timezone)=.*|-XX:.*(Tiered|CodeCache|Metaspace|HugePages|Diagnostic|Verification).*";

  private static @Nullable SparkContext shared;
  private static Map<String, String> sharedConf = Map.of();

  private SparkSessions() {}

  /** The shared local session: four slots, and three retries of a failed task. */
  public static synchronized SparkSession local() {
    return sessionOf(localContext());
  }

  /** Like {@link #local()}, with extra settings. */
  public static SparkSession local(Map<String, String> extraConf) {
    return start(FOUR_SLOTS, extraConf);
  }

  /** The context of {@link #local()}, which starts in half the time of a session. */
  public static JavaSparkContext localContext() {
    return share(FOUR_SLOTS, Map.of());
  }

  /** A shared session for tests that need exactly two slots. */
  public static synchronized SparkSession local2() {
    return sessionOf(local2Context());
  }

  /** Like {@link #local2()}, with extra settings. */
  public static SparkSession local2(Map<String, String> extraConf) {
    return start(TWO_SLOTS, extraConf);
  }

  /** The context of {@link #local2()}. */
  public static JavaSparkContext local2Context() {
    return share(TWO_SLOTS, Map.of());
  }

  static synchronized JavaSparkContext share(String master, Map<String, String> extraConf) {
    SparkContext context = shared;
    if (context == null
        || context.isStopped()
        || !context.master().equals(master)
        || !sharedConf.equals(extraConf)) {
      stopShared();
      context = new SparkContext(conf(master, extraConf));
      shared = context;
      sharedConf = extraConf;
    }
    return new JavaSparkContext(context);
  }

  static SparkSession sessionOf(JavaSparkContext context) {
    return SparkSession.builder().config(context.getConf()).getOrCreate();
  }

  /**
   * Two executor JVMs with one slot each ({@code local-cluster[2,1,1024]}), started from the test
   * class path; stops the shared session first. The caller closes it. Needs the environment that
   * failsafe sets: {@code SPARK_HOME}, {@code SPARK_SCALA_VERSION}, {@code SPARK_LOCAL_IP}.
   *
   * @throws IllegalStateException if {@code SPARK_HOME} is not set
   */
  public static SparkSession localCluster(Map<String, String> extraConf) {
    prepareSparkHome();
    return start("local-cluster[2,1,1024]", extraConf);
  }

  /** A session on a {@link StandaloneCluster}; stops the shared one first. The caller closes it. */
  public static SparkSession on(StandaloneCluster cluster, Map<String, String> extraConf) {
    return start(cluster.masterUrl(), extraConf);
  }

  /**
   * Java options that executors and drivers need on Java 17, the vector API for BLAS included, and
   * the test's locale, time zone and options for a quick start.
   */
  public static String javaOptions() {
    return "--add-modules=jdk.incubator.vector "
        + JavaModuleOptions.defaultModuleOptions()
        + ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
            .filter(option -> option.matches(INHERITED))
            .map(option -> " " + option)
            .collect(Collectors.joining());
  }

  /** Creates {@code SPARK_HOME} with an empty {@code jars/}, all that Spark's launchers ask for. */
  static Path prepareSparkHome() {
    String home = System.getenv("SPARK_HOME");
    if (home == null) {
      throw new IllegalStateException(
          "SPARK_HOME is not set; tests that start Spark processes run under failsafe (…IT)");
    }
    try {
      Files.createDirectories(Path.of(home, "jars"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Path.of(home);
  }

  /** Stops the shared session, so that code under test can open one of its own. */
  public static synchronized void stopShared() {
    SparkContext context = shared;
    if (context != null) {
      context.stop();
      shared = null;
    }
  }

  /**
   * What {@link #localCluster} configures, for code under test that opens its own session: to be
   * set as system properties.
   */
  public static Map<String, String> localClusterProperties(Map<String, String> extraConf) {
    prepareSparkHome();
    Map<String, String> properties = new TreeMap<>();
    for (Tuple2<String, String> entry : conf("local-cluster[2,1,1024]", extraConf).getAll()) {
      properties.put(entry._1(), entry._2());
    }
    return properties;
  }

  private static SparkSession start(String master, Map<String, String> extraConf) {
    stopShared();
    return SparkSession.builder().config(conf(master, extraConf)).getOrCreate();
  }

  private static SparkConf conf(String master, Map<String, String> extraConf) {
    SparkConf conf =
        new SparkConf()
            .setMaster(master)
            .setAppName("triptych-test")
            .set("spark.ui.enabled", "false")
            .set("spark.driver.host", "127.0.0.1")
            .set("spark.driver.bindAddress", "127.0.0.1")
            .set("spark.sql.shuffle.partitions", "2")
            .set("spark.sql.warehouse.dir", Path.of("target", "spark-warehouse").toUri().toString())
            .set("spark.executor.extraClassPath", System.getProperty("java.class.path"))
            .set("spark.executor.extraJavaOptions", javaOptions() + " -XX:+UseSerialGC");
    if (Boolean.getBoolean("triptych.test.codegen")) {
      conf.set("spark.sql.adaptive.enabled", "true"); // Even with the production profile.
    } else if (master.startsWith("local[")) {
      // Tables of a few rows: code made for them, and plans made anew, cost more than they save.
      conf.set("spark.sql.codegen.wholeStage", "false")
          .set("spark.sql.codegen.factoryMode", "NO_CODEGEN")
          .set("spark.sql.adaptive.enabled", "false");
    }
    extraConf.forEach(conf::set);
    return conf;
  }
}
