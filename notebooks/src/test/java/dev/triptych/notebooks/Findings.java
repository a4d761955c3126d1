package dev.triptych.notebooks;

import static dev.triptych.notebooks.Finding.inTable;
import static dev.triptych.notebooks.Finding.inText;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.List;

/** What the prose of each note says about its results. None depends on a close race. */
final class Findings {
  private static final List<String> MODES = List.of("sync", "async", "gossip");
  private static final List<String> METHODS = List.of("D-PSGD", "default");
  private static final String[] NORMAL_WORKERS = {"0", "1", "2", "4", "5", "6", "7"};
  private static final String BY_MODE = "Seconds by mode";
  private static final String SECONDS = "Seconds to 1% suboptimality";

  private Findings() {}

  /**
   * @throws BrokenNoteException at the first statement that the note's results do not support
   */
  static void check(Note note) {
    List<Finding> findings =
        switch (note.id()) {
          case "2TRIPTYC1" -> quickStart();
          case "2TRIPTYC2" -> straggler();
          case "2TRIPTYC3" -> graph();
          case "2TRIPTYC4" -> mllib();
          case "2TRIPTYC5" -> python();
          case "2TRIPTYC6" -> incremental();
          case "2TRIPTYC7" -> ids();
          default -> throw new BrokenNoteException(note.name(), "Findings has no entry for it");
        };
    findings.forEach(finding -> finding.check(note));
  }

  private static List<Finding> quickStart() {
    return List.of(
        inText(
            "shows which is fastest",
            "Fastest mode",
            text -> assertThat(text).matches("(?s)(Use|Undecided:) .*").contains("whole fit took")),
        inTable(
            "Every mode has a time under both questions",
            BY_MODE,
            table -> {
              assertEveryModeArrives(table.where("question", "best-effort"));
              assertEveryModeArrives(table.where("question", "same-optimizer"));
            }),
        inTable(
            "gives every mode async's optimizer",
            BY_MODE,
            table -> {
              Table same = table.where("question", "same-optimizer");
              String optimizer = same.where("mode", "async").texts("optimizer").get(0);
              assertThat(same.texts("optimizer")).allMatch(name -> name.startsWith(optimizer));
            }),
        inTable(
            "All modes start from the same objective",
            "Suboptimality over epochs",
            table -> {
              Table start = table.where("epochs", "0.0");
              assertThat(start.texts("run")).containsExactlyInAnyOrderElementsOf(MODES);
              assertThat(start.range("log10Suboptimality")).isLessThan(1e-9);
            }),
        inTable(
            "end within 0.01 of each other in test accuracy",
            "Test accuracy over time",
            table -> {
              var last =
                  MODES.stream()
                      .mapToDouble(mode -> table.where("run", mode).last("accuracy"))
                      .summaryStatistics();
              assertThat(last.getMax() - last.getMin()).isLessThan(0.01);
            }),
        inTable(
            "one worker takes five times as long",
            "Seconds with and without a straggler",
            table ->
                MODES.forEach(
                    mode ->
                        assertThat(table.where("mode", mode).texts("conditions"))
                            .containsExactly(
                                "homogeneous workers",
                                "a simulated straggler (five times slower)"))));
  }

  private static List<Finding> straggler() {
    String waiting = "Seconds spent waiting, per worker";
    String staleness = "Mean and maximum staleness";
    return List.of(
        inTable(
            "Each mode runs twice with AdaGrad",
            "Fastest mode with the straggler",
            table ->
                assertThat(table.texts("optimizer"))
                    .hasSize(3)
                    .allMatch(name -> name.startsWith("AdaGrad"))),
        inTable(
            "With the straggler, async wins",
            "Fastest mode with the straggler",
            table -> {
              assertThat(table.texts("fastest")).containsExactly("true", "false", "false");
              assertThat(table.texts("mode")).startsWith("async");
            }),
        inTable(
            "costs sync and gossip more than two seconds each",
            SECONDS,
            table ->
                assertThat(List.of(cost(table, "sync"), cost(table, "gossip")))
                    .allMatch(seconds -> seconds > 2)),
        inTable(
            "It costs async less than one second",
            SECONDS,
            table -> assertThat(cost(table, "async")).isLessThan(1)),
        inTable(
            "every worker computes as many mini-batches as the straggler",
            waiting,
            table ->
                assertThat(
                        table
                            .where("run", "sync, slow worker", "gossip, slow worker")
                            .range("batches"))
                    .isZero()),
        inTable(
            "the other seven spend most of their time waiting",
            waiting,
            table -> {
              Table others =
                  table
                      .where("run", "sync, slow worker", "gossip, slow worker")
                      .where("worker", NORMAL_WORKERS);
              assertThat(others.min("waitSeconds")).isGreaterThan(2 * others.max("computeSeconds"));
            }),
        inTable(
            "over three times as many mini-batches as the straggler",
            waiting,
            table -> {
              Table async = table.where("run", "async, slow worker");
              assertThat(async.where("worker", NORMAL_WORKERS).min("batches"))
                  .isGreaterThan(3 * async.where("worker", "3").first("batches"));
            }),
        inTable(
            "the mean of τ is about seven, with or without the straggler",
            staleness,
            table ->
                assertThat(table.numbers("meanStaleness"))
                    .hasSize(2)
                    .allMatch(mean -> Math.abs(mean - 7) < 1)),
        inTable(
            "gradients are more than 25 updates old",
            "Staleness distribution",
            table -> assertThat(table.max("staleness")).isGreaterThan(25)),
        inTable(
            "At step size 0.1 their final objectives differ by less than 0.01",
            "Objective by epoch",
            table -> assertThat(harmOfStaleness(table, "0.1")).isCloseTo(0, within(0.01))),
        inTable(
            "averaged over the epochs it is more than 0.05 above that of one worker",
            "Objective by epoch",
            table ->
                assertThat(
                        meanObjective(table, "step size 2, workers: 8")
                            - meanObjective(table, "step size 2, workers: 1"))
                    .isGreaterThan(0.05)),
        inTable(
            "more than twice as many updates as sync",
            "Updates to 1% suboptimality",
            table ->
                assertThat(table.where("mode", "async").first("updates"))
                    .isGreaterThan(2 * table.where("mode", "sync").first("updates"))),
        inTable(
            "more than three times the suboptimality of a run that drops such gradients",
            "Suboptimality around a stale gradient",
            table ->
                assertThat(table.where("run", "async").max("suboptimality"))
                    .isGreaterThan(3 * table.where("run", "async drop:16").max("suboptimality"))),
        inTable(
            "The same epochs then take less time",
            "Seconds with messages and with shared memory",
            table ->
                assertThat(table.where("run", "async hogwild").first("seconds"))
                    .isLessThan(table.where("run", "async asp").first("seconds"))),
        inTable(
            "model parallelism sends less than a tenth of the bytes",
            "Bytes of data and model parallelism",
            table ->
                assertThat(10 * table.where("run", "sync model-parallel").first("bytesSent"))
                    .isLessThan(table.where("run", "sync").first("bytesSent"))));
  }

  private static List<Finding> graph() {
    String gaps = "Spectral gap against consensus distance";
    String percent = "Relative suboptimality after five epochs, in percent";
    return List.of(
        inTable(
            "multiplies the consensus distance by at most ρ",
            "Rounds to reduce the consensus distance to 0.001",
            table ->
                table
                    .texts("graph")
                    .forEach(
                        graph -> {
                          Table row = table.where("graph", graph);
                          assertThat(
                                  Math.pow(1 - row.first("spectralGap"), row.first("roundsTo1e-3")))
                              .isLessThanOrEqualTo(1e-3);
                        })),
        inTable(
            "The larger the spectral gap, the closer they end",
            gaps,
            table ->
                METHODS.forEach(
                    method -> {
                      Table runs = table.where("method", method);
                      assertThat(runs.numbers("spectralGap")).hasSize(3).isSorted();
                      assertThat(runs.numbers("consensusDistance").map(distance -> -distance))
                          .isSorted();
                    })),
        inTable(
            "With D-PSGD it ends at 54%, against 36% for the complete graph",
            percent,
            table -> assertThat(ringAndComplete(table, "D-PSGD")).containsExactly(54L, 36L)),
        inTable(
            "The default method does better on every graph",
            percent,
            table ->
                table
                    .texts("graph")
                    .forEach(
                        graph ->
                            assertThat(percent(table, "default", graph))
                                .isLessThan(percent(table, "D-PSGD", graph)))),
        inTable(
            "the ring still ends at 18%, against 3%",
            percent,
            table -> assertThat(ringAndComplete(table, "default")).containsExactly(18L, 3L)),
        inTable(
            "within one percentage point of the complete graph with either method",
            percent,
            table ->
                METHODS.forEach(
                    method ->
                        assertThat(percent(table, method, "exponential"))
                            .isCloseTo(percent(table, method, "complete"), within(1.0)))),
        inTable(
            "sends less than a third of its bytes",
            gaps,
            table ->
                METHODS.forEach(
                    method -> {
                      Table runs = table.where("method", method);
                      assertThat(3 * runs.where("graph", "exponential").first("bytesSent"))
                          .isLessThan(runs.where("graph", "complete").first("bytesSent"));
                    })),
        inTable(
            "more than five times as far from their mean",
            "Consensus distance of a disconnected graph",
            table ->
                assertThat(table.where("run", "gossip two-islands").last("consensusDistance"))
                    .isGreaterThan(
                        5 * table.where("run", "gossip exponential").last("consensusDistance"))),
        inTable(
            "the run reaches no level",
            "Passes to 1% suboptimality",
            table -> {
              assertThat(table.where("mode", "gossip two-islands").texts("passes"))
                  .containsExactly("null");
              assertThat(table.where("mode", "gossip exponential").first("passes")).isPositive();
            }));
  }

  private static List<Finding> mllib() {
    return List.of(
        inTable(
            "Sync finds MLlib's weights to within 0.01",
            "The four models",
            table ->
                assertThat(List.of("minutes", "pages", "returning", "intercept"))
                    .allMatch(
                        weight -> table.where("trained by", "mllib", "sync").range(weight) < 0.01)),
        sameAuc(),
        inText(
            "Every stage of the loaded pipeline is one of Spark's own classes",
            "Save and load",
            text ->
                assertThat(text.lines().filter(line -> line.startsWith("stage: ")))
                    .hasSize(3)
                    .allMatch(line -> line.startsWith("stage: org.apache.spark.ml."))),
        inTable(
            "classifies more than 80% of the test rows correctly",
            "Predictions of the loaded model",
            table -> {
              double correct =
                  table.where("label", "0.0").where("prediction", "0.0").first("count")
                      + table.where("label", "1.0").where("prediction", "1.0").first("count");
              assertThat(correct).isGreaterThan(0.8 * table.numbers("count").sum());
            }));
  }

  private static List<Finding> python() {
    return List.of(
        inTable(
            "`fit` returns PySpark's own `LogisticRegressionModel`",
            "The four models",
            table ->
                assertThat(table.texts("class"))
                    .containsOnly("pyspark.ml.classification.LogisticRegressionModel")),
        sameAuc(),
        inTable(
            "falls to less than two thirds of its initial value",
            "Objective of async by epoch",
            table ->
                assertThat(table.last("objective")).isLessThan(table.first("objective") * 2 / 3)),
        inTable("times a whole fit of every mode", BY_MODE, Findings::assertEveryModeArrives));
  }

  private static List<Finding> ids() {
    String auc = "AUC on later rows";
    return List.of(
        inTable(
            "the same AUC to within 0.02",
            auc,
            table ->
                MODES.forEach(
                    mode ->
                        assertThat(table.where("model", mode).last("auc"))
                            .isCloseTo(table.where("model", "sync").last("auc"), within(0.02)))),
        inTable(
            "falls over 0.1 short of them",
            auc,
            table ->
                MODES.forEach(
                    mode ->
                        assertThat(table.where("model", mode).last("auc"))
                            .isGreaterThan(table.where("model", "linear").last("auc") + 0.1))),
        inTable(
            "An ID needs five rows",
            "Entries by column",
            table ->
                assertThat(
                        table
                            .where("column", "visitor")
                            .where("shared", "false")
                            .last("fewestRows"))
                    .isEqualTo(5)),
        inTable(
            "The rarer visitors share one entry",
            "Entries by column",
            table ->
                assertThat(table.where("column", "visitor").where("shared", "true").last("entries"))
                    .isEqualTo(1)));
  }

  private static List<Finding> incremental() {
    String losses = "Log loss by day";
    return List.of(
        inTable(
            "The first day has no loss",
            "History with a half-life",
            table ->
                assertThat(table.texts("loss"))
                    .hasSize(8)
                    .startsWith("null")
                    .containsOnlyOnce("null")),
        inTable(
            "from day 3 on, its log loss is lower on every day",
            losses,
            table -> {
              for (int day = 3; day <= 8; day++) {
                assertThat(loss(table, "all days", day))
                    .isGreaterThan(loss(table, "half-life 1", day));
              }
            }),
        inTable(
            "on day 8 it is ahead of the half-life",
            losses,
            table ->
                assertThat(loss(table, "estimated drift", 8))
                    .isLessThan(loss(table, "half-life 1", 8))),
        inTable(
            "the loss rises by more than 0.1 from day 2 to day 8",
            losses,
            table ->
                assertThat(loss(table, "all days", 8) - loss(table, "all days", 2))
                    .isGreaterThan(0.1)),
        inTable(
            "the history and the weights stay the same",
            "Before and after the replay",
            table -> {
              assertThat(table.texts("batches")).containsExactly("8", "8");
              assertThat(table.range("intercept")).isZero();
              assertThat(table.range("weightNorm")).isZero();
            }),
        inTable(
            "Its IDs start at 0, and its losses match those of the daily batches to within 0.001",
            "The stream against the daily batches",
            table -> {
              assertThat(table.texts("batchId")).containsExactly("0", "1", "2", "3");
              for (String id : List.of("1", "2", "3")) {
                Table batch = table.where("batchId", id);
                assertThat(batch.first("loss")).isCloseTo(batch.first("dailyLoss"), within(0.001));
              }
            }));
  }

  private static double loss(Table table, String learner, int day) {
    return table.where("learner", learner).where("day", String.valueOf(day)).first("loss");
  }

  private static Finding sameAuc() {
    return inTable(
        "All four models have the same area under the ROC curve to within 0.005",
        "The four models",
        table -> {
          assertThat(table.rows()).hasSize(4);
          assertThat(table.range("auc")).isLessThan(0.005);
        });
  }

  private static void assertEveryModeArrives(Table ranking) {
    assertThat(ranking.texts("mode")).containsExactlyInAnyOrderElementsOf(MODES);
    assertThat(ranking.min("seconds")).isPositive();
  }

  /** Returns the seconds that the straggler adds. */
  private static double cost(Table table, String mode) {
    Table runs = table.where("mode", mode);
    return runs.where("workers", "straggler").first("seconds")
        - runs.where("workers", "homogeneous").first("seconds");
  }

  private static double harmOfStaleness(Table table, String step) {
    String run = "step size " + step + ", workers: ";
    return table.where("run", run + 8).last("objective")
        - table.where("run", run + 1).last("objective");
  }

  private static double meanObjective(Table table, String run) {
    return table.where("run", run).numbers("objective").average().orElseThrow();
  }

  private static List<Long> ringAndComplete(Table table, String method) {
    return List.of(
        Math.round(percent(table, method, "ring")), Math.round(percent(table, method, "complete")));
  }

  private static double percent(Table table, String method, String graph) {
    return table.where("method", method).where("graph", graph).first("percent");
  }
}
