package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class GeneratedLabelsIT {
  @TempDir Path folder;

  @Test
  void softmaxOnSignedLabelsMatchesLogisticRegression() throws IOException {
    // With two classes, the penalty of softmax is half that on the difference of their weights.
    CommandLineRun softmax = train("softmax", "clicklog", "0.02");
    train("logistic", "clicklog", "0.01");

    assertThat(softmax.status()).as(softmax.err()).isZero();
    assertThat(objective("softmax")).isCloseTo(objective("logistic"), within(1e-5));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "logistic | gaussian | expected classes, but its labels are real numbers",
        "poisson | clicklog | expected counts, but its labels are -1 and +1"
      })
  void labelsThatDoNotSuitTheProblemAreRefused(String problem, String kind, String message) {
    CommandLineRun run = train(problem, kind, "0.01");

    assertThat(run.status()).isEqualTo(2);
    assertThat(run.err()).contains(message);
  }

  private CommandLineRun train(String problem, String kind, String lambda) {
    String options =
        "train --master local[4] --no-weights --problem %s --lambda %s --data synthetic:%s,rows=200,test=0,features=40";
    return CommandLineRun.of(
        options.formatted(problem, lambda, kind).split(" "),
        "--out",
        folder.resolve(problem).toString());
  }

  private double objective(String problem) throws IOException {
    return CommandLineRun.run(folder.resolve(problem), "sync").get("finalObjective").asDouble();
  }
}
