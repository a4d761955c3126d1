package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.commons.lang3.ArrayUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SyncResumeIT {
  private static final String[] TRAIN = {
    "train",
    "--master",
    "local[4]",
    "--data",
    "synthetic:clicklog,rows=2000,features=600",
    "--no-weights"
  };

  @TempDir Path folder;

  @Test
  void trainResumesSyncWithTheCheckpointsNumberOfWorkers() throws IOException {
    String saved = folder.resolve("saved").toString();
    String[] sgd = {"--sync-algorithm", "sgd", "--aggregation", "all-reduce", "--epochs", "3"};
    String[] command = ArrayUtils.addAll(TRAIN, sgd);
    CommandLineRun first =
        CommandLineRun.of(
            command,
            "--workers",
            "3",
            "--checkpoint-dir",
            saved,
            "--checkpoint-every",
            "1epochs",
            "--out",
            out("a"));
    CommandLineRun second = CommandLineRun.of(command, "--resume", saved, "--out", out("b"));

    assertThat(first.status()).as(first.err()).isZero();
    assertThat(second.status()).as(second.err()).isZero();
    JsonNode resumed = CommandLineRun.run(folder.resolve("b"), "sync");
    assertThat(resumed.get("settings").get("resumed").asText()).isEqualTo("yes");
    assertThat(objective(resumed))
        .isCloseTo(objective(CommandLineRun.run(folder.resolve("a"), "sync")), within(1e-12));
  }

  @Test
  void resumingWithoutACheckpointIsBadInput() {
    CommandLineRun run = CommandLineRun.of(TRAIN, "--resume", out("none"), "--out", out("a"));

    assertThat(run.status()).isEqualTo(2);
    assertThat(run.err()).contains("--resume: no checkpoint in ");
  }

  private String out(String name) {
    return folder.resolve(name).toString();
  }

  private static double objective(JsonNode run) {
    JsonNode trace = run.get("trace");
    return trace.get(trace.size() - 1).get("objective").asDouble();
  }
}
