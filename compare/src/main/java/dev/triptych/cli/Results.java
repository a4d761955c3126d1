package dev.triptych.cli;

import static dev.triptych.cli.OptionValues.text;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Model;
import dev.triptych.core.training.DivergenceRule;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.virtual.Costs;
import dev.triptych.datasets.SyntheticSpec;
import dev.triptych.ml.training.ConvergencePolicy;
import dev.triptych.peer.MllibEvaluation;
import dev.triptych.report.Contest;
import dev.triptych.report.GraphPicture;
import dev.triptych.report.ReportFiles;
import dev.triptych.report.Runs;
import dev.triptych.report.RunsFile;
import dev.triptych.report.Verdict;
import dev.triptych.spark.evaluate.TestMetric;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** Writes what {@code train} and {@code compare} leave behind, and says it in the terminal. */
final class Results {
  private final @Nullable ResultFolder out;
  private final CommandSpec spec;
  private final TrainingOptions options;
  private final LoadedProblem problem;
  private final RunsFile.Environment environment;
  private final List<RunsFile.Run> runs = new ArrayList<>();
  private final Set<String> labels = new LinkedHashSet<>();
  private final List<String> testResults = new ArrayList<>();
  private boolean reportMissing;
  private boolean modelMissing;

  /**
   * @param out folder of the results, or null if nothing is written
   */
  Results(
      @Nullable ResultFolder out,
      CommandSpec spec,
      TrainingOptions options,
      LoadedProblem problem,
      RunsFile.Environment environment) {
    this.environment = environment;
    this.out = out;
    this.spec = spec;
    this.options = options;
    this.problem = problem;
  }

  /** Whether there is no run with this label yet; the model of the first one is saved. */
  boolean isFirst(Variant variant) {
    return !labels.contains(variant.label());
  }

  /**
   * Writes the report of the runs so far, so that it is there even if a later one fails, and the
   * model of a label's first run. What cannot be written is told, and hinders no training.
   */
  void add(Variant variant, TrainingRun run) {
    runs.add(
        Runs.of(
            run,
            options.run.target,
            testMetrics(run),
            variant.mode() == Mode.GOSSIP
                ? GraphPicture.of(options.gossip.mixing(options.run.workers, variant.way()))
                : null));
    boolean first = labels.add(variant.label());
    Map<String, Double> metrics = runs.get(runs.size() - 1).finalTestMetrics();
    if (first && !metrics.isEmpty()) {
      testResults.add(variant.label() + ": " + describe(metrics) + " on the test set");
    }
    double[] weights = run.weights(); // null: an executor has saved them, or nobody wants them
    if (out == null) {
      return;
    }
    // Drawing takes longer than simulating.
    if (!environment.isSimulated() || runs.size() == Variant.all(options).size()) {
      write(out);
    }
    if (first && !options.noWeights && weights != null) {
      try {
        ModelFiles.save(problem, weights, out.target(), variant.label(), savesPipelines());
      } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
        modelMissing = true;
        complain("--out: cannot save the model in " + out.target() + ": " + rootCause(e));
      }
    }
  }

  /** A comparison on generated data has no rows to predict. */
  private boolean savesPipelines() {
    return !options.compares || !options.problem.data.startsWith(SyntheticSpec.PREFIX);
  }

  private void write(ResultFolder folder) {
    try {
      ReportFiles.write(folder.local(), file());
      folder.publish();
      reportMissing = false;
    } catch (IOException e) {
      reportMissing = true;
      complain("--out: cannot write the report: " + e.getMessage());
    }
  }

  /** Says where the results of the finished runs are, when another run has failed. */
  void tellOfUnfinished() {
    if (out != null && !labels.isEmpty() && environment.isSimulated()) {
      write(out);
    }
    if (out != null && !labels.isEmpty() && !reportMissing) {
      String report = out.shown(ReportFiles.REPORT_HTML);
      complain("the report of " + String.join(", ", labels) + " is in " + report);
    }
  }

  /** Leaves {@code costs.yaml} beside the report: what things take here with so many workers. */
  void addCosts() {
    if (out == null) {
      return;
    }
    SparkContext spark = problem.data().blocks().context();
    try {
      Costs costs =
          Measurement.costs(
              JavaSparkContext.fromSparkContext(spark),
              NetworkProbe.hosts(problem.data().blocks()),
              0);
      Files.writeString(out.local().resolve(CostsFile.NAME), CostsFile.text(costs, spark.master()));
      out.publish();
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      complain("no " + CostsFile.NAME + " in " + out.target() + ": " + rootCause(e));
    }
  }

  private void complain(String message) {
    Triptych.complain(spec.commandLine().getErr(), message);
  }

  private static String rootCause(Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause.toString().lines().findFirst().orElse("");
  }

  /** What the process ends with: a run that diverged, or missed its target, stopped short. */
  int status() {
    if (reportMissing || modelMissing) {
      return ExitStatus.INTERNAL_ERROR;
    }
    boolean wanted = options.run.target != null;
    return runs.stream()
            .anyMatch(
                run -> run.diverged() || (wanted && !run.stopReason().equals("target-reached")))
        ? ExitStatus.STOPPED_SHORT
        : ExitStatus.OK;
  }

  /** Everything for {@code runs.json}. */
  RunsFile file() {
    return new RunsFile(
        command(spec, problem.data().blocks().context().getConf()),
        environment,
        problem.problem(),
        problem.facts(),
        runs);
  }

  /** What repeats the runs, into another folder: this one is taken. */
  static String command(CommandSpec spec, SparkConf conf) {
    StringBuilder command = new StringBuilder("bin/triptych");
    boolean skipped = false;
    for (String argument : spec.root().commandLine().getParseResult().originalArgs()) {
      if (!skipped && !argument.equals("--out") && !argument.startsWith("--out=")) {
        command.append(' ').append(quoted(Secrets.hidden(argument, conf)));
      }
      skipped = argument.equals("--out");
    }
    String out = spec.findOption("--out").getValue();
    if (out != null && spec.findOption("--config").getValue() != null) {
      // The file may name a folder too, which is taken.
      command
          .append(" --out ")
          .append(quoted(Secrets.hidden(out.replaceAll("/+$", ""), conf) + "-again"));
    }
    return command.toString();
  }

  private static String quoted(String argument) {
    return argument.matches("[\\w@%+=:,./-]+")
        ? argument
        : "'" + argument.replace("'", "'\\''") + "'";
  }

  /** As the trace says, and what MLlib's evaluators say besides. */
  private Map<String, Double> testMetrics(TrainingRun run) {
    TracePoint last = run.trace().get(run.trace().size() - 1);
    Double metric = last.testMetric();
    if (metric == null) {
      return Map.of();
    }
    Model model = problem.objective().model();
    Map<String, Double> metrics = new LinkedHashMap<>();
    metrics.put(TestMetric.of(model.labelKind()).fieldName(), metric);
    JavaRDD<ExampleBlock> test = problem.data().test();
    double[] weights = run.weights();
    if (test != null
        && weights != null
        && weights.length <= TrainingOptions.MAX_COLLECTED
        && problem.ratings() == null
        && DivergenceRule.isFinite(weights)) {
      metrics.putAll(MllibEvaluation.of(model, weights, test));
    }
    return metrics;
  }

  /**
   * Of a comparison a table with a line for each mode, and the verdict; of a single training what
   * it reached. Then where the report is.
   */
  void print(PrintWriter console) {
    console.println();
    if (options.compares) {
      inWords(Verdict.of(file())).forEach(console::println);
      if (options.problem.test != null || options.problem.table.holdoutShare != null) {
        console.println();
        testResults.forEach(console::println);
      }
    } else {
      runs.forEach(run -> console.println(reached(run)));
    }
    if (out != null && !reportMissing) {
      console.println();
      console.println("Report: " + out.shown(ReportFiles.REPORT_HTML));
    }
  }

  /** Lines: a table of times, where there are any, then which mode to use and why. */
  static List<String> inWords(Verdict verdict) {
    List<String> lines = new ArrayList<>();
    if (!verdict.contests().isEmpty()) {
      table(verdict.contests()).forEach(line -> lines.add(line.toString().stripTrailing()));
      lines.add("");
    }
    lines.add(verdict.headline());
    if (!verdict.reason().isEmpty()) {
      lines.add(verdict.reason());
    }
    return lines;
  }

  /** A line for each mode, a column for each kind of workers. */
  private static List<StringBuilder> table(List<Contest> contests) {
    Set<String> labels = new LinkedHashSet<>(List.of(""));
    contests.forEach(contest -> contest.entries().forEach(entry -> labels.add(entry.label())));
    List<StringBuilder> lines = new ArrayList<>();
    labels.forEach(label -> lines.add(new StringBuilder(label)));
    for (Contest contest : contests) {
      int width = 3 + lines.stream().mapToInt(StringBuilder::length).max().orElse(0);
      Map<String, String> cells = new LinkedHashMap<>(Map.of("", contest.title()));
      contest.entries().forEach(entry -> cells.put(entry.label(), entry.result()));
      int row = 0;
      for (String label : labels) {
        StringBuilder line = lines.get(row++);
        line.append(" ".repeat(width - line.length())).append(cells.getOrDefault(label, ""));
      }
    }
    return lines;
  }

  /** Such as {@code sync: objective 0.3245 after 0.35 s; accuracy 0.85 on the test set}. */
  private static String reached(RunsFile.Run run) {
    if (run.diverged()) {
      return run.mode() + " diverged at update " + run.divergedAtUpdate();
    }
    String metric =
        run.finalTestMetrics().isEmpty()
            ? ""
            : "; " + describe(run.finalTestMetrics()) + " on the test set";
    String refinement = run.settings().get(ConvergencePolicy.REFINEMENT);
    return text(
            "%s: objective %.6g after %.2f s%s",
            run.mode(), run.finalObjective(), run.trainSeconds(), metric)
        + (refinement == null || run.mode().equals("sync")
            ? ""
            : text(
                "%nThis includes %s at the end; set --epochs to train in this mode only.",
                refinement));
  }

  /** Such as {@code accuracy 0.8500, log loss 0.3245, AUC 0.9021}. */
  static String describe(Map<String, Double> metrics) {
    Map<String, String> names = Map.of("logLoss", "log loss", "areaUnderROC", "AUC");
    return metrics.entrySet().stream()
        .map(
            each ->
                text(
                    each.getValue() < 1e4 || each.getValue() > 1e12 ? "%s %.4g" : "%s %.0f",
                    names.getOrDefault(each.getKey(), each.getKey()),
                    each.getValue()))
        .collect(Collectors.joining(", "));
  }
}
