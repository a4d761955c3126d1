package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.fasterxml.jackson.databind.JsonNode;
import dev.triptych.testing.Sampled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class LargeRunStepsIT {
  @TempDir Path folder;

  private JsonNode train(String mode, String... options) throws IOException {
    Path out = Files.createTempDirectory(folder, "out");
    String[] command = {
      "train",
      "--data=synthetic:clicklog,rows=100000,features=5000,nonzeros=10",
      "--mode=" + mode,
      "--workers=2",
      "--epochs=4",
      "--snapshots=4",
      "--no-weights",
      "--out=" + out
    };
    CommandLineRun run = CommandLineRun.of(command, options);
    assertThat(run.status()).as(run.err()).isZero();
    return CommandLineRun.run(out, mode);
  }

  /** An explicit batch size keeps the damping, whose constants depend on it. */
  @ParameterizedTest
  @CsvSource({
    "async, --batch=128, damped-adagrad",
    "async, --step-size=auto, damped-adagrad",
    "gossip, --batch=128, damped-adagrad",
    "gossip, --step-size=auto, damped-adagrad"
  })
  @Sampled(2)
  void aRunResumesWithTheStepsThatItBeganWith(String mode, String option, String optimizer)
      throws IOException {
    Path saved = folder.resolve("checkpoints");
    JsonNode whole =
        train(
            mode,
            option,
            "--checkpoint-dir=" + saved,
            "--checkpoint-every=1epochs",
            "--pace=500ms");
    JsonNode resumed = train(mode, "--resume=" + saved);
    assertThat(resumed.get("settings").get("optimizer").asText()).isEqualTo(optimizer);
    assertThat(resumed.get("settings").get("batch")).isEqualTo(whole.get("settings").get("batch"));
    assertThat(resumed.get("finalObjective").asDouble())
        .isCloseTo(whole.get("finalObjective").asDouble(), withinPercentage(0.2));
  }

  @Test
  @Tag("extended")
  void aThousandAsyncWorkersReachOnePercent() throws IOException {
    CommandLineRun result =
        CommandLineRun.of(
            "simulate",
            "--no-calibrate",
            "--data=synthetic:clicklog,rows=32000,features=120,nonzeros=14",
            "--modes=async",
            "--workers=1000",
            "--epochs=20",
            "--snapshots=4",
            "--out=" + folder);
    assertThat(result.status()).as(result.err()).isZero();
    JsonNode run = CommandLineRun.run(folder, "async");
    double optimum = CommandLineRun.runs(folder).get("problem").get("optimum").asDouble();
    assertThat(run.get("finalObjective").asDouble() - optimum)
        .isLessThan(0.01 * (Math.log(2) - optimum));
  }
}
