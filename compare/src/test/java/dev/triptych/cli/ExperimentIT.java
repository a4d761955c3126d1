package dev.triptych.cli;

import static org.apache.spark.sql.functions.expr;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.ExperimentRunner;
import dev.triptych.experiment.LoadedProblem;
import dev.triptych.experiment.Mode;
import dev.triptych.experiment.ResultSink;
import dev.triptych.report.ReportFiles;
import dev.triptych.report.RunsFile;
import dev.triptych.report.RunsFile.Slowdown;
import dev.triptych.report.Verdict;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.spark.SparkConf;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Defaults, limits and interruption of a comparison. */
@Timeout(400)
@Tag("slow")
class ExperimentIT {
  private static final String DATA = "--data=synthetic:clicklog,rows=1000,features=50,nonzeros=5";

  @TempDir Path folder;

  private static Experiment parse(String options) {
    String[] arguments = ("compare " + options).strip().split(" ");
    CompareCommand command =
        (CompareCommand)
            Triptych.commandLine(arguments)
                .parseArgs(arguments)
                .subcommand()
                .commandSpec()
                .userObject();
    return command.options.experiment(null);
  }

  @ParameterizedTest
  @CsvSource({
    "'', true, 60",
    "--data=a.csv, true, 300",
    "--budget=1.5m, true, 90",
    "--epochs=3 --budget=1h, false, 3600",
    "--epochs=3, false,",
    "--seeds=2, false,",
    "--checkpoint-dir=saved, false,"
  })
  void onlyOpenEndedComparisonsRepeatAndHaveADefaultBudget(
      String options, boolean repeats, Long seconds) {
    Experiment experiment = parse(options);

    assertThat(experiment.isAdaptive()).isEqualTo(repeats);
    assertThat(experiment.budget()).isEqualTo(seconds == null ? null : Duration.ofSeconds(seconds));
    assertThat(experiment.stragglers().isNone()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"1000, exponential, 6", "1000, hypercube, 4", "5, exponential, 4"})
  void defaultWorkersFollowTheSlotsWhereDataAndGraphAllowIt(int rows, String topology, int expected)
      throws IOException {
    CommandLineRun run =
        CommandLineRun.of(
            "train",
            "--mode=gossip",
            "--data=synthetic:clicklog,features=20,nonzeros=4,rows=" + rows,
            "--topology=" + topology,
            "--epochs=1",
            "--master=local[6]",
            "--no-weights",
            "--out=" + folder);

    assertThat(run.status()).as(run.err()).isZero();
    assertThat(CommandLineRun.run(folder, "gossip").get("workers")).hasSize(expected);
  }

  @Test
  void aBudgetThatEndsBeforeAnyRunIsOneLine() {
    CommandLineRun run =
        CommandLineRun.of(
            "compare", DATA, "--budget=1ms", "--no-weights", "--out=" + folder.resolve("out"));

    assertThat(run.status()).isEqualTo(ExitStatus.STOPPED_SHORT);
    assertThat(run.err()).contains("--budget", "increase it").hasLineCount(1);
    assertThat(folder.resolve("out")).doesNotExist();
  }

  @Test
  void stoppingKeepsTheFinishedRunsAndTheirModels() {
    Experiment experiment =
        parse(DATA + " --modes=sync,gossip --aggregation=all-reduce --epochs=2");
    ExperimentRunner runner = ConsoleProgress.runner(SparkSessions.local(), null);
    List<String> models = new ArrayList<>();
    LoadedProblem loaded = runner.load(experiment);

    RunsFile file =
        runner.run(
            experiment,
            loaded,
            new ResultSink() {
              @Override
              public void update(RunsFile soFar) {
                runner.budget().stop();
              }

              @Override
              public void keep(String label, int position, Trained trained) {
                models.add(label + " " + trained.run().weights().length);
              }
            });
    loaded.data().unpersist();

    assertThat(file.runs()).extracting(RunsFile.Run::mode).containsExactly("sync");
    assertThat(models).containsExactly("sync 50");
    assertThat(Verdict.of(file).notes())
        .contains(
            "The comparison did not finish; these are its completed runs.",
            "Not ranked, because no run finished: gossip.");
  }

  @Test
  @Tag("slow")
  void aRecommenderFromASampleOfUsersKeepsItsItems() {
    SparkSession spark = SparkSessions.local();
    // Every tenth rating has an item of its own, so a sample lacks many.
    spark
        .range(0, 60_000, 1, 1)
        .selectExpr(
            "id DIV 30 AS user",
            "if(id % 10 = 0, 100 + id, pmod(hash(id), 50)) AS item",
            "1 + item % 5 AS rating")
        .write()
        .parquet(folder + "/ratings");
    Experiment experiment = parse("--problem=mf --factors=48 --data=" + folder + "/ratings");
    ExperimentRunner runner = ConsoleProgress.runner(spark, experiment.budget());
    List<ResultSink.Trained> kept = new ArrayList<>();
    try (LoadedProblem loaded = runner.load(experiment)) {
      RunsFile file =
          runner.run(
              experiment,
              loaded,
              new ResultSink() {
                @Override
                public void update(RunsFile soFar) {
                  runner.budget().stop();
                }

                @Override
                public void keep(String label, int position, Trained trained) {
                  kept.add(trained);
                }
              });

      assertThat(file.usesSample()).isTrue();
      ALSModel model = loaded.log().model(loaded, kept.get(0).model(), kept.get(0).run().weights());
      assertThat(
              model
                  .transform(loaded.log().pairs().where("item < 50"))
                  .selectExpr("sqrt(avg(pow(prediction - rating, 2)))")
                  .head()
                  .getDouble(0))
          .as("of a deviation of 1.4")
          .isLessThan(0.5);
    }
  }

  @Test
  void theBuilderRepeatsUnthrottledRunsOnADataFrame() {
    SparkSession spark = SparkSessions.local();
    Dataset<Row> table =
        spark
            .range(2000)
            .select(
                expr("sin(id) AS a"),
                expr("cos(7 * id) AS b"),
                expr("int(sin(id) + sin(13 * id) > 0) AS bought"));

    Comparison done =
        Comparison.builder()
            .data(table)
            .option("label-column", "bought")
            .option("intercept", "true")
            .modes(Mode.SYNC)
            .option("aggregation", "all-reduce")
            .option("slow-worker", "1:2x")
            .run(spark);

    Map<Boolean, List<RunsFile.Run>> byDelay =
        done.file().runs().stream()
            .collect(Collectors.partitioningBy(run -> run.slowdown() == null));
    assertThat(byDelay.get(true))
        .hasSizeGreaterThanOrEqualTo(3)
        .extracting(RunsFile.Run::seed)
        .doesNotHaveDuplicates();
    assertThat(byDelay.get(false))
        .isNotEmpty()
        .allMatch(run -> run.slowdown().equals(new Slowdown(null, null, List.of(2.0))));
    assertThat(done.runs().filter("run = 'sync' AND conditions = ''").count()).isEqualTo(1);
    assertThat(done.toString()).contains("fitIntercept=True").doesNotContain("bin/triptych train");
    assertThat(spark.catalog().listTables().count()).isZero();
  }

  @Test
  void aRunWithoutTheRequestedWeightsFailsTheCommand(@TempDir Path out) throws IOException {
    RunsFile file = ReportFiles.read(Path.of("src/test/resources/runs-schema-3"));
    StringWriter err = new StringWriter();

    try (ResultFolder folder = ResultFolder.claim(out.toString(), new SparkConf())) {
      Results results = new Results(folder, new PrintWriter(err, true), parse(""), null);

      results.keep("sync", 0, new ResultSink.Trained(null, null, null));

      assertThat(results.status(file)).isEqualTo(ExitStatus.INTERNAL_ERROR);
      assertThat(err.toString()).contains("no model was saved for sync");
    }
  }
}
