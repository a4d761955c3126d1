package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Model parallelism from the command line. */
@Timeout(120)
class ParallelismIT {
  @TempDir Path folder;

  @Test
  @Tag("slow")
  void aSoftmaxModelTooLargeForAnArrayIsSavedForMllib() throws IOException {
    // The same rows twice: with indices 1 to 6, and spread over 90 million features.
    CommandLineRun narrow = train("narrow", 1, "data");
    CommandLineRun wide = train("wide", 15_000_000, "model");

    assertThat(wide.status()).as(wide.err()).isEqualTo(narrow.status()).isZero();
    SparkSessions.local(); // MLlib loads models through the active session.
    LogisticRegressionModel expected = LogisticRegressionModel.load(out("narrow/weights/sync"));
    LogisticRegressionModel model = LogisticRegressionModel.load(out("wide/weights/sync"));
    assertThat(model.numFeatures()).isEqualTo(90_000_000);
    for (int k = 0; k < 3; k++) {
      for (int j = 1; j <= 6; j++) {
        assertThat(model.coefficientMatrix().apply(k, 15_000_000 * j - 1))
            .isCloseTo(expected.coefficientMatrix().apply(k, j - 1), within(1e-4));
      }
      assertThat(model.interceptVector().apply(k) - model.interceptVector().apply(0))
          .isCloseTo(
              expected.interceptVector().apply(k) - expected.interceptVector().apply(0),
              within(1e-4));
    }
    assertThat(accuracy("wide")).isEqualTo(accuracy("narrow")).isGreaterThan(0.5);
  }

  private CommandLineRun train(String name, int stride, String parallelism) throws IOException {
    SplittableRandom random = new SplittableRandom(20261226);
    List<String> lines = new ArrayList<>();
    for (int row = 0; row < 90; row++) {
      int first = 1 + random.nextInt(3);
      int label = random.nextInt(5) == 0 ? 0 : first - 1;
      lines.add("%d %d:1 %d:2".formatted(label, first * stride, (4 + row % 3) * stride));
    }
    String data = Files.write(folder.resolve(name + ".libsvm"), lines).toString();
    String options = "--problem softmax --intercept --lambda 0.01 --tolerance 1e-12 --scale none";
    return run("train", parallelism, options + " --data " + data + " --test " + data, name);
  }

  private double accuracy(String name) throws IOException {
    return CommandLineRun.run(folder.resolve(name), "sync")
        .at("/finalTestMetrics/accuracy")
        .asDouble();
  }

  @Test
  @Tag("slow")
  void theSimulatedWinnerFollowsTheShapeOfTheDataAndTheReportSaysWhy() {
    String options =
        "--no-calibrate --modes sync --no-control --workers 4 --network 100Mbit,0.1ms --data synthetic:clicklog,";

    CommandLineRun wide =
        run("simulate", "data,model", options + "rows=500,features=50000", "wide");
    CommandLineRun tall = run("simulate", "data,model", options + "rows=5000,features=600", "tall");

    assertThat(wide.out())
        .as(wide.err())
        .contains("Use sync model-parallel", "because of communication", "--parallelism model")
        .contains("syncParallelism=\"model\"")
        .doesNotContain("suits wide data");
    assertThat(tall.out())
        .as(tall.err())
        .contains(
            "Use sync all-reduce",
            "With 5,000 rows and 600 features, model parallelism sent 250 kB per pass")
        .containsPattern("sync model-parallel (took|did not)[^\\n]* because of communication")
        .contains("lacks the warm start", "It suits wide data, not tall data");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "model | --problem fm | expected a linear or softmax model, got FactorizationMachine",
        "model | --sync-algorithm svrg | svrg needs whole rows on each worker",
        "model | --mode async | applies only to sync mode",
        "model | --aggregation tree | scores are always summed by all-reduce",
        "model | --resume nowhere | checkpoints are not supported",
        "model | --backup-workers 1 | every step needs the scores of all workers",
        "data,model | --epochs 1 | --parallelism: train performs a single run",
        "columns | --epochs 1 | data, model"
      })
  void unsupportedChoicesAreRefusedInOneLine(String parallelism, String options, String message) {
    CommandLineRun run =
        run("train", parallelism, options + " --data synthetic:clicklog,rows=100", "out");

    assertThat(run.status()).isEqualTo(2);
    assertThat(run.err().strip().lines()).singleElement().asString().contains(message);
  }

  private CommandLineRun run(String command, String parallelism, String options, String name) {
    String master = command.equals("train") ? " --master local[4]" : "";
    return CommandLineRun.of(
        (command + master + " --parallelism " + parallelism + " " + options).split(" "),
        "--out",
        out(name));
  }

  private String out(String name) {
    return folder.resolve(name).toString();
  }
}
