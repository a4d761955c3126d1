package dev.triptych.cli;

import static dev.triptych.core.plan.Choice.text;

import dev.triptych.datasets.Catalogue.Dataset;
import dev.triptych.datasets.Fetch;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.ExperimentRunner;
import dev.triptych.experiment.LoadedProblem;
import dev.triptych.experiment.Progress;
import dev.triptych.experiment.TimeBudget;
import dev.triptych.ml.training.ProgressDisplay;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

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
    try (ProgressDisplay unused = ProgressDisplay.open("loading")) {
      return runner.load(experiment);
    }
  }

  List<LiveRun> liveRuns() {
    return live;
  }

  @Override
  public void announce(String line) {
    if (!ProgressDisplay.isInteractive()) {
      String left = "; at most " + ProgressDisplay.duration(budget.secondsLeft()) + " left";
      System.err.println(budget.isLimited() ? line + left : line);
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
    try (ProgressDisplay progress = ProgressDisplay.open(task)) {
      AtomicLong received = new AtomicLong();
      Fetch.Fetched fetched =
          fetch
              .telling(
                  (file, done, all) -> {
                    received.set(done);
                    progress.counted((double) done, (double) all, bytes(done, all));
                  })
              .fetch(dataset, split);
      if (received.get() > 0) {
        logEnd(err, task, progress, text("%,d bytes", received.get()));
      }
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

  /** Tells a log that files have been written; in a terminal their progress just disappears. */
  static void logEnd(PrintWriter err, String task, ProgressDisplay progress, String result) {
    if (!ProgressDisplay.isInteractive()) {
      err.println(text("%s: done in %.0f s: %s", task, progress.seconds(), result));
    }
  }

  private static String bytes(long done, long all) {
    return all < 10_000_000
        ? text("%.0f of %.0f kB", (double) done / 1e3, (double) all / 1e3)
        : text("%.1f of %.1f MB", (double) done / 1e6, (double) all / 1e6);
  }
}
