package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.spark.rdd.LocalClasses;
import dev.triptych.spark.read.SessionSettings;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.spark.SparkConf;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Which Spark to run on. */
final class SparkOptions {
  /** How often a local Spark tries a task, as clusters do. */
  private static final int LOCAL_TASK_FAILURES = 4;

  private static final Duration CANCELLATION_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  @Option(
      names = "--master",
      paramLabel = "URL",
      description =
          "Spark master, such as local[2] or spark://host:7077 (default: spark-submit's, else all local cores).")
  @Nullable String master;

  @Mixin SparkConfOptions settings = new SparkConfOptions();

  /** A session that is stopped on closing, unless it existed before the command. */
  record Session(SparkSession spark, boolean isOwn, SessionSettings settings)
      implements AutoCloseable {
    Session(SparkSession spark, boolean isOwn) {
      this(spark, isOwn, new SessionSettings(spark));
    }

    @Override
    public void close() {
      settings.close();
      if (isOwn) {
        awaitCancelledTasks();
        spark.stop();
      }
    }

    /** A task outlives its cancelled job, and Spark logs an error if it ends during shutdown. */
    private void awaitCancelledTasks() {
      long start = System.nanoTime();
      while (spark.sparkContext().taskScheduler() instanceof TaskSchedulerImpl scheduler
          && scheduler.runningTasksByExecutors().values().exists(count -> (Integer) count > 0)
          && System.nanoTime() - start < CANCELLATION_TIMEOUT.toNanos()) {
        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      }
    }
  }

  /** Like {@link #open}, but leaves an existing session running. */
  Session borrow(@Nullable String plugin) {
    boolean isOwn = SparkSession.getDefaultSession().isEmpty();
    return new Session(open(plugin), isOwn);
  }

  /** Refuses bad settings before Spark starts. */
  void check() {
    SparkConf unused = settings.conf();
  }

  /**
   * The session of this process, created on first use.
   *
   * @param plugin a Spark plugin class that executors must load, or null
   */
  SparkSession open(@Nullable String plugin) {
    SparkConf conf = settings.conf();
    conf.setIfMissing("spark.app.name", "Triptych");
    if (master != null) {
      conf.set("spark.master", localWithRetries(master));
    } else {
      conf.setIfMissing(
          "spark.master",
          "local[" + Runtime.getRuntime().availableProcessors() + "," + LOCAL_TASK_FAILURES + "]");
    }
    requireSparkHome(conf.get("spark.master"), System.getenv());
    boolean local = conf.get("spark.master").startsWith("local");
    if (local) {
      conf.setIfMissing("spark.ui.enabled", "false");
      conf.setIfMissing("spark.driver.bindAddress", "127.0.0.1");
      conf.setIfMissing("spark.driver.host", "127.0.0.1");
      conf.setIfMissing("spark.sql.shuffle.partitions", "8");
    }
    // Tasks that need each other must not wait seconds for the executor that has their block.
    conf.setIfMissing("spark.locality.wait", "0s");
    if (plugin != null) {
      addClass(conf, "spark.plugins", plugin);
    }
    addClass(conf, "spark.extraListeners", FailedExecutors.class.getName());
    if (!local || conf.get("spark.master").startsWith("local-cluster")) {
      // Executors need our classes; spark-submit has said so already, bin/triptych has not.
      for (String jar : JavaSparkContext.jarOfClass(SparkOptions.class)) {
        conf.setIfMissing("spark.jars", "file:" + jar);
      }
    } else {
      // spark-submit lists our jar, which the local executor must not load again.
      conf.set(LocalClasses.CHILD_FIRST, "false");
    }
    // Spark shows it in its event log and on its pages, with the passwords of URLs.
    System.setProperty(
        "sun.java.command",
        Secrets.inCommandLine(System.getProperty("sun.java.command", ""), conf));
    try {
      SparkSession session = SparkSession.builder().config(conf).getOrCreate();
      HadoopConf.applyUmask(session);
      return session;
    } catch (Exception e) {
      String url = conf.get("spark.master");
      String cause = FailedExecutors.failure().orElse(InvalidInputException.firstLine(e));
      throw new InvalidInputException("--master " + url + ": Spark did not start: " + cause, e);
    }
  }

  private static void addClass(SparkConf conf, String list, String name) {
    String others = conf.get(list, "");
    if (!others.contains(name)) {
      conf.set(list, others.isEmpty() ? name : others + "," + name);
    }
  }

  /** Spark does not say it: its executors fail to start, and then it stops. */
  static void requireSparkHome(String master, Map<String, String> environment) {
    require(
        !master.startsWith("local-cluster") || environment.containsKey("SPARK_HOME"),
        "--master %s: expected SPARK_HOME, the folder of a Spark installation that can start"
            + " executors",
        master);
  }

  /** local[2] retries no task; local[2,4] does, as every cluster does. */
  private static String localWithRetries(String url) {
    return url.matches("local\\[[^,\\]]+\\]")
        ? url.substring(0, url.length() - 1) + "," + LOCAL_TASK_FAILURES + "]"
        : url;
  }
}
