package dev.triptych.cli;

import static dev.triptych.core.plan.Choice.text;

import dev.triptych.datasets.Catalogue.Dataset;
import dev.triptych.datasets.Fetch;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.ExperimentRunner;
import dev.triptych.experiment.LoadedProblem;
import dev.triptych.experiment.Progress;
import dev.triptych.experiment.TimeBudget;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.status.api.v1.StageData;
import org.apache.spark.util.ThreadUtils;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/** Shows an experiment's progress on standard error, and collects its runs for Spark's web UI. */
final class ConsoleProgress implements Progress {
  private final TimeBudget budget;
  private final List<LiveRun> live = new CopyOnWriteArrayList<>();

  ConsoleProgress(TimeBudget budget) {
    this.budget = budget;
  }

  /** Returns a runner whose time starts now; a null limit is none. */
  static ExperimentRunner runner(SparkSession spark, @Nullable Duration limit) {
    TimeBudget budget = new TimeBudget(limit);
    return new ExperimentRunner(spark, budget, new ConsoleProgress(budget));
  }

  /** Loads an experiment's problem and reports the stages of a long load. */
  static LoadedProblem load(ExperimentRunner runner, Experiment experiment) {
    Consumer<String> lines = System.err::println;
    try (LoadProgress unused =
        new LoadProgress(runner.spark().sparkContext(), LoadProgress.INTERVAL, lines)) {
      return runner.load(experiment);
    }
  }

  List<LiveRun> liveRuns() {
    return live;
  }

  @Override
  public void announce(String line) {
    if (!TaskProgress.isTerminal()) {
      System.err.println(budget.isLimited() ? line + "; " + timeLeft(budget) : line);
    }
  }

  @Override
  public Fetch.Fetched fetch(Dataset dataset, String split) {
    return fetch(
        Fetch.fromEnvironment(System.getenv(), null),
        dataset,
        split,
        new PrintWriter(System.err, true, Charset.defaultCharset()));
  }

  /** Fetches a file, telling how far it is unless it is there already. */
  static Fetch.Fetched fetch(Fetch fetch, Dataset dataset, String split, PrintWriter err) {
    String task = dataset.name() + " " + split;
    try (TaskProgress progress = TaskProgress.ofFiles(task, TaskProgress.BYTES, err)) {
      Fetch.Fetched fetched =
          fetch
              .telling((file, bytes, total) -> progress.progressed((double) bytes, (double) total))
              .fetch(dataset, split);
      progress.end("");
      return fetched;
    }
  }

  @Override
  public Progress.Step begin(String title, boolean isTimed) {
    LiveRun run = new LiveRun(title, budget);
    if (isTimed) {
      live.add(run);
    }
    return run;
  }

  static String timeLeft(TimeBudget budget) {
    long whole = (long) Math.ceil(budget.secondsLeft());
    return whole < 120
        ? "at most " + whole + " s left"
        : "at most " + (whole + 59) / 60 + " min left";
  }

  /** Reports Spark's running stage at intervals while the data loads. Short loads print nothing. */
  static final class LoadProgress implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofSeconds(15);

    private final ScheduledExecutorService timer =
        ThreadUtils.newDaemonSingleThreadScheduledExecutor("triptych-load-progress");
    private final long begin = System.nanoTime();

    LoadProgress(SparkContext spark, Duration interval, Consumer<String> out) {
      ScheduledFuture<?> unused =
          timer.scheduleWithFixedDelay(
              () ->
                  CollectionConverters.asJava(spark.statusStore().activeStages()).stream()
                      .max(Comparator.comparingInt(StageData::stageId))
                      .map(this::line)
                      .ifPresent(out),
              interval.toMillis(),
              interval.toMillis(),
              TimeUnit.MILLISECONDS);
    }

    private String line(StageData stage) {
      return text(
          "loading: stage %d, %d of %d tasks done, %.0f MB read, %.0f s",
          stage.stageId(),
          stage.numCompleteTasks(),
          stage.numTasks(),
          (double) (stage.inputBytes() + stage.shuffleReadBytes()) / 1e6,
          (double) (System.nanoTime() - begin) / 1e9);
    }

    @Override
    public void close() {
      timer.shutdownNow();
    }
  }
}
