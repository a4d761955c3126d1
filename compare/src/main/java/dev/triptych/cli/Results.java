package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.core.plan.Choice.text;

import dev.triptych.async.train.AsyncSettings.WeightsSink;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.metrics.Scorecard;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.virtual.Costs;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.ExperimentRunner;
import dev.triptych.experiment.LoadedProblem;
import dev.triptych.experiment.ResultSink;
import dev.triptych.experiment.TimeBudget;
import dev.triptych.ml.training.PlannedRun;
import dev.triptych.report.ReportFiles;
import dev.triptych.report.RunsFile;
import dev.triptych.report.Verdict;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaSparkContext;
import org.jspecify.annotations.Nullable;

/** Writes the report and the models of a command, and prints its result. Not thread-safe. */
final class Results implements ResultSink {
  /** Rendering a report takes longer than a short run. */
  private static final long WRITE_INTERVAL_NANOS = 10_000_000_000L;

  /** For cancelling jobs and stopping Spark. */
  private static final double SHUTDOWN_SECONDS = 4;

  private static final double TOLERATED_OVERRUN = 0.05;

  private final ResultFolder out;
  private final PrintWriter err;
  private final Experiment experiment;
  private final LoadedProblem problem;
  private final Map<String, Integer> kept = new LinkedHashMap<>();
  // The labels whose weights have arrived.
  private final Set<String> received = new HashSet<>();
  // The models that a fit on all rows is to replace, by label.
  private final Map<String, Trained> tested = new LinkedHashMap<>();
  private @Nullable RunsFile latest;
  private long lastWrite = System.nanoTime() - WRITE_INTERVAL_NANOS;
  private boolean reportMissing;
  private boolean modelMissing;
  private @Nullable Exception firstFailure;

  Results(ResultFolder out, PrintWriter err, Experiment experiment, LoadedProblem problem) {
    this.out = out;
    this.err = err;
    this.experiment = experiment;
    this.problem = problem;
  }

  @Override
  public void update(RunsFile soFar) {
    latest = soFar;
    boolean isQuick = experiment.isAdaptive() || experiment.simulated() != null;
    if (!isQuick || System.nanoTime() - lastWrite >= WRITE_INTERVAL_NANOS) {
      write(soFar);
    }
  }

  @Override
  public void keep(String label, int position, Trained trained) {
    kept.put(label, position);
    if (trained.model() == null) {
      return;
    } else if (problem.refit() != null) {
      tested.put(label, trained);
    } else {
      save(label, problem, trained);
    }
  }

  /** Fits a model that has been tested on held-out rows on all rows, and saves that. */
  void saveRefitted(ExperimentRunner runner, RunsFile file) {
    Supplier<LoadedProblem> refit = problem.refit();
    if (refit == null
        || (!experiment.compares() && file.runs().stream().anyMatch(RunsFile.Run::diverged))) {
      return;
    }
    try {
      if (!experiment.compares()) {
        refit(runner, refit, Supplier::get);
      } else if (!file.usesSample()) {
        require(
            firstFailure == null
                && file.fits() != null
                && file.fits().finished().size() == file.fits().candidates().size(),
            "a mode did not finish");
        TimeBudget budget = runner.budget();
        double seconds = Math.max(budget.secondsLeft(), TOLERATED_OVERRUN * budget.totalSeconds());
        refit(
            runner,
            refit,
            fits -> budget.within(seconds, runner.spark().sparkContext(), fits::get));
      }
    } catch (TimeBudget.Expired e) {
      complain(
          "warning: saving the tested models, because no time was left to fit the held-out rows too");
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      // Options such as --layers can contradict the categories or classes of the held-out rows.
      if (!experiment.compares() && !(e instanceof InvalidInputException)) {
        throw e;
      }
      complain(
          "warning: saving the tested model, because all rows cannot be fitted: "
              + Triptych.reason(e));
    }
    saveTested();
  }

  /** Takes a function that runs the fits, and may cancel them. */
  private void refit(
      ExperimentRunner runner,
      Supplier<LoadedProblem> load,
      Function<Supplier<RunsFile>, RunsFile> running) {
    try (LoadedProblem whole = load.get()) {
      if (problem.log() == null && whole.problem().lambda() != problem.problem().lambda()) {
        complain(
            "warning: the held-out rows are unlike the others, so the saved model has the lambda "
                + Choice.number(whole.problem().lambda()));
      }
      Map<String, Trained> fitted = new ConcurrentHashMap<>();
      ResultSink sink =
          new ResultSink() {
            @Override
            public void keep(String label, int position, Trained trained) {
              fitted.put(label, trained);
            }

            @Override
            public WeightsSink servedWeights(String label) {
              return saving(label, whole);
            }
          };
      RunsFile unused = running.apply(() -> runner.run(experiment.ofSavedModels(), whole, sink));
      tested.clear();
      fitted.forEach((label, trained) -> save(label, whole, trained));
    }
  }

  /** Saves the models that no fit on all rows has replaced. */
  private void saveTested() {
    tested.forEach((label, trained) -> save(label, problem, trained));
    tested.clear();
  }

  /** A failure is reported, not thrown. */
  private void save(String label, LoadedProblem fitted, Trained trained) {
    Model model = trained.model();
    double[] weights = trained.run().weights();
    try {
      if (trained.sparse() != null) {
        received.add(label);
        SparseModelFiles.save(
            fitted.objective().model(), fitted.input(), trained.sparse(), out.target(), label);
      } else if (experiment.savesModels() && model != null && weights != null) {
        received.add(label);
        // A comparison on generated data has no rows to predict.
        boolean withPipeline = !experiment.compares() || !experiment.problem().isGenerated();
        ModelFiles.save(fitted, model, weights, out.target(), label, withPipeline);
      }
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      modelMissing = true;
      complain("--out: cannot save the model in " + out.target() + ": " + rootCause(e));
    }
  }

  @Override
  public @Nullable WeightsSink servedWeights(String label) {
    return experiment.savesModels() ? saving(label, problem) : null;
  }

  private WeightsSink saving(String label, LoadedProblem fitted) {
    return weights -> {
      received.add(label);
      SparseModelFiles.save(
          fitted.objective().model(), fitted.input(), weights, out.target(), label);
    };
  }

  @Override
  public String tolerate(Exception failure) {
    // Modes that share a checkpoint directory are resumed together.

    if (!experiment.compares()
        || experiment.simulated() != null
        || experiment.settings().usesCheckpoints()) {
      return ResultSink.super.tolerate(failure);
    }
    firstFailure = firstFailure == null ? failure : firstFailure;
    return Triptych.reason(failure);
  }

  /** Ends a comparison whose other modes have been ranked with the failure of one. */
  void throwIfFailed() {
    if (firstFailure != null) {
      ExceptionUtils.<RuntimeException>rethrow(firstFailure);
    }
  }

  /** Saves the finished runs after a failure, and says where they are. */
  void saveUnfinished() {
    if (experiment.compares()) {
      saveTested();
    }
    if (latest != null) {
      write(latest);
      if (!reportMissing) {
        complain(
            "the report of "
                + String.join(", ", kept.keySet())
                + " is in "
                + out.shown(ReportFiles.REPORT_HTML));
      }
    }
  }

  /** Writes the report. A failure is reported, not thrown. */
  void write(RunsFile file) {
    try {
      ReportFiles.write(out.local(), file);
      out.publish();
      reportMissing = false;
    } catch (IOException e) {
      reportMissing = true;
      complain("--out: cannot write the report: " + e.getMessage());
    }
    lastWrite = System.nanoTime();
  }

  /** Writes {@code costs.yaml} beside the report, if it can be measured in the remaining time. */
  void addCosts(RunsFile file, TimeBudget budget) {
    SparkContext spark = problem.data().blocks().context();
    double margin = Math.max(0, SHUTDOWN_SECONDS - TOLERATED_OVERRUN * budget.totalSeconds());
    try {
      Costs costs =
          budget.within(
              budget.secondsLeft() - margin,
              spark,
              () ->
                  Measurement.costs(
                      JavaSparkContext.fromSparkContext(spark),
                      NetworkProbe.hosts(problem.data().blocks()),
                      0));
      Calibrator calibrator = new Calibrator(file, problem.objective().model(), costs, true);
      CostsFile.write(out, costs.calibrated(calibrator.calibration()), spark.master());
    } catch (TimeBudget.Expired e) {
      complain("no time was left for " + CostsFile.NAME + "; the measure command writes it");
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      complain("no " + CostsFile.NAME + " in " + out.target() + ": " + rootCause(e));
    }
  }

  private void complain(String message) {
    Triptych.complain(err, message);
  }

  private static String rootCause(Throwable failure) {
    return ExceptionUtils.getRootCause(failure).toString().lines().findFirst().orElse("");
  }

  /**
   * Returns the exit status, and reports any model that was not saved. A run that diverged or
   * missed its target stopped short.
   */
  int status(RunsFile file) {
    kept.forEach(
        (label, position) -> {
          if (experiment.savesModels()
              && !received.contains(label)
              && !file.runs().get(position).diverged()) {
            modelMissing = true;
            complain(
                "--out: no model was saved for " + label + ", because the run returned no weights");
          }
        });
    if (reportMissing || modelMissing) {
      return ExitStatus.INTERNAL_ERROR;
    }
    boolean wanted = experiment.hasTarget();
    return file.runs().stream()
            .filter(run -> !run.isExtra())
            .anyMatch(
                run -> run.diverged() || (wanted && !run.stopReason().equals("target-reached")))
        ? ExitStatus.STOPPED_SHORT
        : ExitStatus.OK;
  }

  /** Prints the verdict of a comparison or the result of a training, and where the report is. */
  void print(RunsFile file, PrintWriter console) {
    console.println();
    Verdict verdict = Verdict.of(file);
    if (experiment.compares()) {
      verdict.lines().forEach(console::println);

      if (problem.facts().testRows() != null
          && (experiment.problem().asksForTest() || problem.ranksItems())) {
        Map<Metric, Double> popular = problem.ranksItems() ? problem.constantMetrics() : Map.of();
        console.println();
        kept.forEach(
            (label, position) -> {
              String scores =
                  Scorecard.of(file.runs().get(position).finalTestMetrics(), popular).text();
              console.println(
                  label + ": " + (scores.isEmpty() ? "no metrics" : scores) + " on the test set");
            });
      }
    } else {
      for (RunsFile.Run run : file.runs()) {
        Scorecard scores = Scorecard.of(run.finalTestMetrics(), problem.constantMetrics());
        console.println(reached(file, run, scores));
        String warning = scores.warning();
        if (warning != null && !run.diverged()) {
          console.flush();
          complain("warning: " + warning + remedy());
        }
      }
    }
    if (!reportMissing) {
      console.println();
      console.println("Report: " + out.shown(ReportFiles.REPORT_HTML));
    }
    verdict.commandLines().forEach(console::println);
  }

  private String remedy() {
    return problem.ranksItems()
        ? "; the log may show no personal preferences, or need fewer --factors or another --lambda"
        : "";
  }

  /** Such as {@code sync: objective 0.3245 after 0.35 s; accuracy 0.85 on the test set}. */
  private static String reached(RunsFile file, RunsFile.Run run, Scorecard scores) {
    if (run.diverged()) {
      return run.mode() + " diverged at update " + run.divergedAtUpdate();
    }
    String metric = scores.model().isEmpty() ? "" : "; " + scores.text() + " on the test set";
    String validation = run.settings().get(PlannedRun.VALIDATION);
    String conditions = file.conditions(run);
    String refinement = run.settings().get(PlannedRun.REFINEMENT);
    return text(
            "%s: objective %.6g after %.2f s%s%s",
            run.mode(),
            run.finalObjective(),
            run.trainSeconds(),
            conditions.isEmpty() ? "" : " (" + conditions + ")",
            metric)
        + (validation == null ? "" : text("%nValidation: %s", validation))
        + (refinement == null
            ? ""
            : text(
                "%nThis includes %s at the end; add --no-refinement to train in this mode only.",
                refinement));
  }
}
