package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.training.LinkBytes;
import dev.triptych.report.ReportFiles;
import dev.triptych.report.RunsFile;
import dev.triptych.report.WholeFits;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SharedCluster;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The fits that {@code compare} times are those of its printed commands. */
@Timeout(300)
class WholeFitsIT {
  private static final String CLICKS =
      "--data synthetic:clicklog,rows=2000,features=200,nonzeros=8,test=0 --lambda 1e-3";
  private static final String ONCE = " --seeds 1 --best-effort-only";

  @TempDir Path folder;

  private void assertCommandsRepeatTheFits(RunsFile file) {
    assertThat(file.protocol().failures()).isEmpty();
    for (WholeFits.Candidate candidate : file.fits().candidates()) {
      RunsFile.Run timed = file.runs().get(candidate.run());
      Path out = folder.resolve("train" + candidate.run());
      String command = timed.recipe().command().replace("bin/triptych ", "");
      CommandLineRun train =
          CommandLineRun.of(
              command.split(" "), "--no-weights", "--master=local[4]", "--out=" + out);
      assertThat(train.status()).as(train.err()).isZero();
      RunsFile.Run trained = ReportFiles.read(out).runs().get(0);

      assertThat(trained.plan()).as(command).isEqualTo(timed.plan());
      assertThat(trained.finalObjective())
          .as(command)
          .isCloseTo(timed.finalObjective(), within(timed.mode().equals("async") ? 0.05 : 1e-9));
      assertThat(timed.finalTestMetrics().keySet()).isEqualTo(trained.finalTestMetrics().keySet());
      if (trained.finalTestMetrics().containsKey("rmse")) {
        assertThat(candidate.quality().value())
            .isCloseTo(
                trained.finalTestMetrics().get("rmse"),
                within(timed.mode().equals("async") ? 0.02 : 1e-6));
      }
      assertThat(candidate.quality().value()).isPositive();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        CLICKS + " --class-weights balanced --scale standard --topology ring",
        "--problem fm --data synthetic:interactions,rows=2000,features=40,test=200",
        "--problem mf --data synthetic:ratings,rows=4000,test=400,users=60,items=100 --modes sync,gossip",
        "--problem mf --data synthetic:ratings,rows=4000,test=400,users=60,items=100 --modes sync,async --init-scale 0.1"
      })
  @Sampled(1)
  @Tag("slow")
  void thePrintedCommandsTrainTheTimedModels(String options) {
    SparkSession spark = SparkSessions.local();
    int numCached = spark.sparkContext().getPersistentRDDs().size();

    RunsFile file = Comparison.run(spark, options + ONCE).file();

    assertThat(spark.sparkContext().getPersistentRDDs().size()).isLessThanOrEqualTo(numCached);
    assertCommandsRepeatTheFits(file);
  }

  @Test
  @Tag("cluster")
  void usingEveryExecutorIsAFurtherCandidate() {
    RunsFile file =
        Comparison.run(
                SharedCluster.session(),
                CLICKS + " --modes sync,async --no-refinement --tolerance 0.01" + ONCE)
            .file();

    assertThat(file.fits().candidates())
        .extracting(each -> each.label() + ": " + each.layout())
        .contains(
            "async: 1 replica on 1 of 2 executors",
            "async on all executors: 2 replicas on 2 of 2 executors");
    assertThat(file.runs())
        .extracting(run -> run.recipe().command().contains("--model-replicas 2"))
        .containsExactly(false, false, true);
    assertThat(file.runs().get(2).counters().get(LinkBytes.TOTAL)).isPositive();
  }

  @Test
  void oneEpochOfLbfgsUpdatesTheModel(@TempDir Path out) {
    CommandLineRun run =
        CommandLineRun.of(
            "compare",
            "--data=synthetic:clicklog,rows=500,features=50",
            "--modes=sync",
            "--epochs=1",
            "--no-weights",
            "--out=" + out);

    assertThat(run.status()).as(run.err()).isZero();
    assertThat(ReportFiles.read(out).runs().get(0).finalObjective()).isLessThan(0.68);
  }
}
