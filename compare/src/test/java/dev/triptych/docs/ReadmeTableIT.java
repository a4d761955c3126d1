package dev.triptych.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.cli.CommandLineRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the README's train and predict commands. DocumentedCommandsIT also runs its comparison. */
@Timeout(180)
@Tag("slow")
class ReadmeTableIT {
  @TempDir Path folder;

  @Test
  void theReadmeTrainsAndPredictsOnACsvFile() throws IOException {
    CommandLineRun training = run("train");
    List<String> shown =
        Markdown.page("README.md").lines().stream()
            .filter(line -> line.matches("(Label|Numeric|Categorical|Dropped|Imputed): .*"))
            .toList();
    assertThat(shown).hasSize(5);
    assertThat(training.out().lines()).containsAll(shown);
    assertThat(training.out())
        .containsPattern("log loss 0\\.[345]\\d+ \\(constant 0\\.6\\d+\\), AUC 0\\.[89]");

    assertThat(run("predict").out()).containsPattern("Metrics: accuracy 0\\.[78]");
    List<String> input = Files.readAllLines(Markdown.ROOT.resolve("docs/examples/churn.csv"));
    List<String> scores = Files.readAllLines(folder.resolve("scores.csv"));
    assertThat(scores)
        .hasSameSizeAs(input)
        .first()
        .isEqualTo(input.get(0) + ",prediction,probability");
    for (int r = 1; r < input.size(); r++) {
      double probability =
          Double.parseDouble(scores.get(r).substring(scores.get(r).lastIndexOf(',') + 1));
      assertThat(scores.get(r)).startsWith(input.get(r) + (probability > 0.5 ? ",yes," : ",no,"));
    }
  }

  private CommandLineRun run(String name) throws IOException {
    String[] words =
        DocumentedCommand.all().stream()
            .filter(
                command ->
                    command.place().startsWith("README.md")
                        && command.isTriptych()
                        && command.arguments().get(0).equals(name))
            .findFirst()
            .orElseThrow()
            .arguments()
            .toArray(String[]::new);
    for (int i = 1; i < words.length; i++) {
      if (List.of("--data", "--out", "--model").contains(words[i - 1])) {
        words[i] =
            (words[i - 1].equals("--data") ? Markdown.ROOT : folder).resolve(words[i]).toString();
      }
    }
    CommandLineRun run = CommandLineRun.of(words);
    assertThat(run.err()).isEmpty();
    assertThat(run.status()).isZero();
    return run;
  }
}
