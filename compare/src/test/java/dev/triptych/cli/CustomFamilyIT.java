package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.triptych.testing.Sampled;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A model with its own family gets everything that the built-in ones get. */
@Tag("slow")
class CustomFamilyIT {
  @TempDir Path folder;

  private CommandLineRun run(String command, String... more) {
    String problem =
        (command.contains("--model-replicas") ? "" : " --workers 2")
            + " --master local[4] --no-weights --data synthetic:interactions,rows=3000,test=1000,features=40,groups=4,seed=3 --problem class:"
            + TwoTowers.class.getName();
    CommandLineRun run = CommandLineRun.of((command + problem).split(" "), more);
    assertThat(run.status()).as(run.err()).isZero();
    return run;
  }

  @Test
  void itsPlanHasTheRulesOfItsFamily() {
    assertThat(run("train --explain").out())
        .contains("sync, sgd", "held-out rows", "0.25, constant (suits two towers)");
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async", "gossip"})
  @Sampled(2)
  void itTrainsWithValidationAndResumes(String mode) throws IOException {
    String saved = folder.resolve("saved").toString();
    run(
        "train --checkpoint-every 2epochs --mode " + mode,
        "--checkpoint-dir",
        saved,
        "--out",
        folder + "/first");
    run("train --mode " + mode, "--resume", saved, "--out", folder + "/second");

    for (String name : List.of("first", "second")) {
      JsonNode run = CommandLineRun.run(folder.resolve(name), mode);
      assertThat(run.at("/finalTestMetrics/accuracy").asDouble()).isGreaterThan(0.7);
      assertThat(run.at("/settings/validation").asText()).startsWith("AUC");
      assertThat(run.get("settings").has("resumed")).isEqualTo(name.equals("second"));
    }
  }

  @Test
  void itTrainsOnReplicas() throws IOException {
    run("train --model-replicas 2 --mode async", "--out", folder + "/out");

    assertThat(
            CommandLineRun.run(folder.resolve("out"), "async")
                .at("/finalTestMetrics/accuracy")
                .asDouble())
        .isGreaterThan(0.7);
  }

  @Test
  @Tag("extended")
  void itsModesAreRankedByHeldOutLoss() throws IOException {
    CommandLineRun run =
        run("compare --seeds 1 --no-control --best-effort-only", "--out", folder + "/all");

    assertThat(run.out()).contains("whole fit took", "Held-out loss");
    assertThat(CommandLineRun.runs(folder.resolve("all")).get("runs"))
        .extracting(each -> each.get("mode").asText())
        .containsExactly("sync", "async", "gossip");
  }
}
