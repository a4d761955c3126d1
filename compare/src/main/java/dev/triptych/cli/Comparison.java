package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.training.RunStoppedException;
import dev.triptych.experiment.ComparedEstimator;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.ExperimentRunner;
import dev.triptych.experiment.LoadedProblem;
import dev.triptych.experiment.ResultSink;
import dev.triptych.report.Contest;
import dev.triptych.report.Recommendation;
import dev.triptych.report.ReportFiles;
import dev.triptych.report.RunsFile;
import dev.triptych.report.RunsFile.Question;
import dev.triptych.report.RunsFile.Recipe;
import dev.triptych.report.Verdict;
import dev.triptych.spark.cluster.Cancellation;
import dev.triptych.spark.files.UrlPasswords;
import dev.triptych.spark.read.SessionSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.ml.Estimator;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * The command {@code compare} from code, for notebooks: on a session that is there already, with
 * its figures as tables. Writes no file unless {@link #save} is called.
 *
 * <pre>{@code
 * Comparison done = Comparison.run(spark, "--modes sync,async --workers 8 --epochs 4");
 * done.trace().show();
 * }</pre>
 *
 * <p>Immutable and thread-safe once it has run.
 */
public final class Comparison {
  private static final List<String> OF_THE_COMMAND_ONLY =
      List.of("--master", "--conf", "--properties-file", "--out");

  private static final String SCHEMA =
      """
      run STRING, mode STRING, algorithm STRING, conditions STRING, finalObjective DOUBLE, trainSeconds DOUBLE,
      updates LONG, batches LONG, bytesSent LONG, consensusDistance DOUBLE,
      staleness STRUCT<histogram: ARRAY<LONG>, mean: DOUBLE, max: LONG>,
      graph STRUCT<spectralGap: DOUBLE>,
      workers ARRAY<STRUCT<worker: INT, batches: LONG, computeSeconds: DOUBLE, waitSeconds: DOUBLE>>,
      trace ARRAY<STRUCT<seconds: DOUBLE, epochs: DOUBLE, updates: LONG, objective: DOUBLE,
        testMetric: DOUBLE, bytes: LONG, consensusDistance: DOUBLE, maxStaleness: INT, phase: STRING,
        validationLoss: DOUBLE, validationMetric: DOUBLE>>
      """;

  private static final String RANKING_SCHEMA =
      """
      question STRING, straggler BOOLEAN, mode STRING, optimizer STRING, seconds DOUBLE,
      passes DOUBLE, fastest BOOLEAN, conditions STRING, updates DOUBLE
      """;

  private final SparkSession spark;
  private final Experiment experiment;
  private final UnaryOperator<String> spelling;
  private final String inputSummary;

  private final RunsFile runs;

  /** Runs a comparison; {@code spelling} names the options in its messages. */
  private Comparison(SparkSession spark, TrainingOptions options, UnaryOperator<String> spelling) {
    this.spark = spark;
    this.spelling = spelling;
    this.experiment = options.experiment(null, false, spark.sparkContext().getConf());
    ExperimentRunner runner = ConsoleProgress.runner(spark, experiment.budget());
    ResultSink sink =
        new ResultSink() {
          @Override
          public String tolerate(Exception failure) {
            return spelling.apply(Triptych.reason(failure));
          }
        };
    try (LoadedProblem loaded = ConsoleProgress.load(runner, experiment)) {

      this.inputSummary = summary(loaded, spelling);
      this.runs = runner.run(experiment, loaded, sink);
    }
  }

  /** Returns a builder with typed methods for the options. */
  public static ComparisonBuilder builder() {
    return new ComparisonBuilder(Map.of(), null, null, null);
  }

  /**
   * Trains one problem in several modes, one after the other.
   *
   * @param options of the command {@code compare}, separated by white space
   * @throws InvalidInputException as the command refuses bad options or data; also for options that
   *     concern the session or files: {@code --master}, {@code --conf}, {@code --properties-file},
   *     {@code --out}
   */
  public static Comparison run(SparkSession spark, String options) {
    String words = options.strip();
    return run(spark, words.isEmpty() ? List.of() : List.of(words.split("\\s+")));
  }

  /** As {@link #run(SparkSession, String)}, for values with white space in them. */
  public static Comparison run(SparkSession spark, List<String> options) {
    return run(spark, parse(options), UnaryOperator.identity());
  }

  /**
   * Compares the modes of one of Triptych's estimators, or of its MLlib namesake, with its columns,
   * weights and penalty. It may be the last stage of a pipeline.
   *
   * @param options of the comparison itself, such as {@code --budget}
   */
  public static Comparison run(Dataset<?> rows, Estimator<?> estimator, List<String> options) {
    return run(rows, null, estimator, options);
  }

  /** The same, with rows that score the fits instead of a random holdout. */
  public static Comparison run(
      Dataset<?> rows, @Nullable Dataset<?> test, Estimator<?> estimator, List<String> options) {
    return run(
        new ComparedEstimator(estimator, rows, test),
        rows.sparkSession(),
        options,
        UnaryOperator.identity());
  }

  /** Internal. Runs a comparison whose messages name the arguments of Python's {@code compare}. */
  public static Comparison fromPython(
      SparkSession spark,
      @Nullable Dataset<?> rows,
      @Nullable Dataset<?> test,
      @Nullable Estimator<?> estimator,
      List<String> options) {
    PythonNames names = new PythonNames(estimator != null);
    try {
      return rows == null || estimator == null
          ? run(spark, parse(options), names)
          : run(new ComparedEstimator(estimator, rows, test), spark, options, names);
    } catch (InvalidInputException | RunStoppedException e) {
      throw new InvalidInputException(names.apply(Triptych.reason(e)), e);
    }
  }

  private static Comparison run(
      ComparedEstimator compared,
      SparkSession spark,
      List<String> options,
      UnaryOperator<String> spelling) {
    CommandSpec command = parse(options).spec;
    Set<String> given =
        command.commandLine().getParseResult().matchedOptions().stream()
            .map(OptionSpec::longestName)
            .collect(Collectors.toSet());
    TrainingOptions all = parse(ListUtils.union(compared.options(given), options));
    all.estimator = compared;
    return run(spark, all, spelling);
  }

  private static TrainingOptions parse(List<String> options) {
    List<String> words = new ArrayList<>(List.of("compare"));
    words.addAll(options);
    String[] arguments = words.toArray(String[]::new);
    ParseResult parsed;
    try {
      parsed = Triptych.commandLine(arguments).parseArgs(arguments).subcommand();
    } catch (ParameterException e) {
      throw new InvalidInputException(Triptych.inWords(e), e);
    }
    for (String option : OF_THE_COMMAND_ONLY) {
      require(
          !parsed.hasMatchedOption(option),
          "%s: not supported in a comparison from code, which uses the existing session and"
              + " writes no files",
          option);
    }
    return ((CompareCommand) parsed.commandSpec().userObject()).options;
  }

  private static Comparison run(
      SparkSession spark, TrainingOptions options, UnaryOperator<String> spelling) {
    return Cancellation.during(
        spark.sparkContext(),
        () -> SessionSettings.during(spark, () -> new Comparison(spark, options, spelling)));
  }

  private static String summary(LoadedProblem loaded, UnaryOperator<String> spelling) {
    List<String> summary = new ArrayList<>(loaded.notes().lines());
    for (String warning : loaded.notes().warnings()) {
      String text = spelling.apply(UrlPasswords.hidden(warning));
      LoggerFactory.getLogger(Comparison.class).warn(text);
      summary.add("Warning: " + text);
    }
    return String.join("\n", summary);
  }

  /** Describes the label, the feature columns and any warnings; empty for generated data. */
  public String inputSummary() {
    return inputSummary;
  }

  /** Everything that {@code runs.json} would hold. */
  public RunsFile file() {
    return runs;
  }

  /** What the command prints: a table of times, which mode to use, and why. */
  @Override
  public String toString() {
    Verdict verdict = Verdict.of(runs);
    return Stream.concat(verdict.lines().stream().map(spelling), verdict.commandLines().stream())
        .collect(Collectors.joining("\n"));
  }

  /** Which mode to use, in a sentence. */
  public String headline() {
    return spelling.apply(Verdict.of(runs).headline());
  }

  /**
   * Returns a copy of the compared estimator with the params of the recommended fit. It is one of
   * Triptych's classes, which extend MLlib's.
   *
   * @throws IllegalStateException if no estimator was compared, or no mode reached the level
   */
  public Estimator<?> bestEstimator() {
    return estimator(bestRecipe());
  }

  Estimator<?> estimator(Recipe recipe) {
    return compared().recommended(Objects.requireNonNull(recipe.estimator()));
  }

  /** Returns the params in which {@link #bestEstimator} differs from the compared one, by name. */
  public Map<String, Object> bestParams() {
    return compared().params(Objects.requireNonNull(bestRecipe().estimator()));
  }

  private ComparedEstimator compared() {
    ComparedEstimator estimator = experiment.estimator();
    if (estimator == null) {
      throw new IllegalStateException("this comparison has no estimator; pass one to compare");
    }
    return estimator;
  }

  private Recipe bestRecipe() {
    Recipe recipe = Verdict.of(runs).recipe();
    if (recipe == null || recipe.estimator() == null) {
      throw new IllegalStateException("there is no best estimator: " + headline());
    }
    return recipe;
  }

  /** Returns why modes could not train the model, or failed, by their labels. */
  public Map<String, String> failures() {
    return Objects.requireNonNull(runs.protocol()).failures();
  }

  /**
   * The times behind the headline, one row per question, kind of workers and mode: {@code question}
   * ({@code best-effort}, {@code same-optimizer} or {@code both}; null if none was asked), whether
   * there was a {@code straggler}, {@code mode} (its label in the report), {@code optimizer}, the
   * median {@code seconds} and {@code passes} until the level (null if it was not reached), whether
   * it is the {@code fastest} or ties with it, {@code conditions}, which describes the workers, and
   * the {@code updates} until the level. No mode is the fastest if the time limit stopped another
   * too early to tell. Where whole fits were timed, best effort has their seconds and passes.
   */
  public Dataset<Row> ranking() {
    List<Row> rows = new ArrayList<>();
    Verdict verdict = Verdict.of(runs);
    Recommendation advice = verdict.recommendation();
    if (advice != null) {
      for (Recommendation.Entry fit : advice.entries()) {
        rows.add(
            RowFactory.create(
                Question.BEST_EFFORT.optionName(),
                false,
                fit.label(),
                fit.method(),
                fit.seconds(),
                fit.passes(),
                advice.first().contains(fit.label()),
                "homogeneous workers",
                null));
      }
    }
    for (Contest contest : verdict.contests()) {
      Question question = contest.question();
      if (advice != null && question != Question.SAME_OPTIMIZER) {
        continue;
      }
      for (Contest.Entry entry : contest.entries()) {
        rows.add(
            RowFactory.create(
                question == null ? null : question.optionName(),
                contest.slowed(),
                entry.label(),
                entry.method(),
                entry.seconds(),
                entry.passes(),
                contest.winners().contains(entry.label()),
                contest.workers(),
                entry.updates()));
      }
    }
    return spark.createDataFrame(rows, StructType.fromDDL(RANKING_SCHEMA));
  }

  /**
   * One row per trace point: {@code run} (its label in the report), {@code mode}, {@code seconds}
   * on the training clock, {@code epochs}, {@code updates}, {@code objective}, {@code
   * suboptimality} (objective − optimum, where that is known), {@code testMetric}, {@code bytes}
   * sent so far, {@code consensusDistance} and {@code maxStaleness}; null where they mean nothing.
   * {@code conditions} says what was throttled or simulated, and {@code phase} is {@code
   * warm-start}, {@code main}, {@code refinement} or {@code pruning}, or null for a run without a
   * plan. {@code validationLoss} and {@code validationMetric} are those of held-out rows.
   */
  public Dataset<Row> trace() {
    Double optimum = runs.problem().optimum();
    return select(
        table().selectExpr("run", "mode", "conditions", "explode(trace) AS point"),
        """
        run, mode, point.seconds, point.epochs, point.updates, point.objective,
        point.objective - CAST(%s AS DOUBLE) AS suboptimality, point.testMetric, point.bytes,
        point.consensusDistance, point.maxStaleness, conditions, point.phase,
        point.validationLoss, point.validationMetric
        """
            .formatted(optimum));
  }

  /**
   * One row per run: {@code run}, {@code mode}, {@code algorithm}, the final {@code objective},
   * {@code seconds} of training, {@code updates}, {@code batches} (mini-batch gradients), {@code
   * bytesSent}; {@code meanStaleness} and {@code maxStaleness} (async); {@code spectralGap} and
   * {@code consensusDistance} (gossip); {@code conditions} as in {@link #trace}.
   */
  public Dataset<Row> runs() {
    return select(
        table(),
        """
        run, mode, algorithm, finalObjective AS objective, trainSeconds AS seconds, updates,
        batches, bytesSent, staleness.mean AS meanStaleness, staleness.max AS maxStaleness,
        graph.spectralGap, consensusDistance, conditions
        """);
  }

  /**
   * One row per run and worker: {@code run}, {@code worker}, {@code batches}, {@code
   * computeSeconds} and {@code waitSeconds} (for server, neighbours or the end of a step).
   */
  public Dataset<Row> workers() {
    return table().selectExpr("run", "inline(workers)");
  }

  /**
   * One row per asynchronous run and staleness τ that occurred: {@code run}, {@code staleness},
   * {@code gradients} applied that were τ updates old. The last possible row also counts all that
   * were older.
   */
  public Dataset<Row> staleness() {
    return table()
        .selectExpr("run", "posexplode(staleness.histogram) AS (staleness, gradients)")
        .filter("gradients > 0");
  }

  private static Dataset<Row> select(Dataset<Row> table, String columns) {
    return table.selectExpr(columns.strip().split(",\\s+"));
  }

  /** The runs as {@code runs.json} has them, with their labels; Spark reads them. */
  private Dataset<Row> table() {
    List<String> lines = ReportFiles.jsonLines(runs, experiment.isAdaptive());
    return spark.read().schema(SCHEMA).json(spark.createDataset(lines, Encoders.STRING()));
  }

  /** The whole report, a page that needs no network. */
  public String report() {
    return ReportFiles.html(runs, spelling);
  }

  /**
   * The report as an {@code <iframe>} on one line: in Zeppelin {@code println("%html " +
   * comparison.reportFrame(900))}.
   *
   * @param heightPixels of the frame
   */
  public String reportFrame(int heightPixels) {
    return "<iframe title=\"Triptych report\" style=\"width:100%;height:"
        + heightPixels
        + "px;border:0\" srcdoc=\""
        + report()
            .replace("&", "&amp;")
            .replace("\"", "&quot;")
            .replace("\r", "&#13;")
            .replace("\n", "&#10;")
        + "\"></iframe>";
  }

  /**
   * Writes {@code runs.json}, {@code trace.csv} and {@code report.html} into a new or empty folder.
   *
   * @throws InvalidInputException if the folder has other files, or cannot be written
   */
  public void save(Path folder) throws IOException {
    saveTo(folder.toAbsolutePath().toString());
  }

  /** As {@link #save}, for a local path or a Hadoop URL. */
  public void saveTo(String folder) throws IOException {
    try (ResultFolder target =
        ResultFolder.claim(folder, spark.sessionState().newHadoopConf(), null)) {
      ReportFiles.write(target.local(), runs, spelling);
      target.publish();
    } catch (InvalidInputException e) {
      throw new InvalidInputException(Triptych.reason(e).replaceFirst("^--out", "save"), e);
    }
  }
}
