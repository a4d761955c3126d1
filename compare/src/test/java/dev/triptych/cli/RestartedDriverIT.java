package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.lang3.ArrayUtils;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One command line serves a run and its restart. bin/check-clusters kills a driver on YARN. */
@Timeout(180)
@Tag("slow")
class RestartedDriverIT {
  private static final String[] TRAIN =
      ("train --master local[4] --data synthetic:clicklog,rows=400,features=30,nonzeros=4"
              + " --no-weights --sync-algorithm sgd --aggregation all-reduce --epochs 3"
              + " --checkpoint-every 1epochs")
          .split(" ", -1);

  @TempDir Path folder;

  @Test
  void resumingFromTheCheckpointDirectoryStartsAnewOnlyIfItIsEmpty() throws IOException {
    String saved = folder.resolve("saved").toString();
    String[] command = ArrayUtils.addAll(TRAIN, "--checkpoint-dir", saved, "--resume", saved);

    JsonNode first = train(command, folder.resolve("a"));
    JsonNode second = train(command, folder.resolve("b"));

    assertThat(first.get("settings").has("resumed")).isFalse();
    assertThat(second.get("settings").has("resumed")).isTrue();
    assertThat(second.get("finalObjective")).isEqualTo(first.get("finalObjective"));
  }

  @Test
  void onlyTheSameYarnApplicationResumesByItself() throws IOException {
    Path out = folder.resolve("out");
    String saved = out.resolve("saved").toString();
    String[] command = ArrayUtils.addAll(TRAIN, "--checkpoint-dir", saved);
    JsonNode whole = train(command, out);
    String id =
        CheckpointDirectory.newestFingerprint(saved + "/sync", new Configuration())
            .getOrDefault("application", "none");
    // What a killed driver leaves.
    Files.delete(out.resolve("runs.json"));
    Files.writeString(out.resolve(".in-use"), id);

    String[] stranger = ArrayUtils.addAll(command, "--conf", "spark.yarn.app.id=another");
    assertThat(CommandLineRun.of(stranger, "--out", out.toString()).status()).isEqualTo(2);
    JsonNode second = train(ArrayUtils.addAll(command, "--conf", "spark.yarn.app.id=" + id), out);

    assertThat(second.get("settings").has("resumed")).isTrue();
    assertThat(second.get("finalObjective")).isEqualTo(whole.get("finalObjective"));
    assertThat(out.resolve(".in-use")).doesNotExist();

    CommandLineRun refused = CommandLineRun.of(stranger, "--out", folder + "/other");
    assertThat(refused.status()).isEqualTo(ExitStatus.BAD_INPUT);
    assertThat(refused.err()).hasLineCount(1).contains("holds the checkpoints of another run");
    assertThat(refused.out()).isEmpty();
  }

  @Test
  void anUnwritableCheckpointDirectoryFailsBeforeTheDataIsRead() throws IOException {
    Path file = Files.createFile(folder.resolve("file"));

    CommandLineRun run =
        CommandLineRun.of(
            TRAIN, "--checkpoint-dir", file + "/saved", "--out", folder.resolve("out").toString());

    assertThat(run.status()).isEqualTo(ExitStatus.BAD_INPUT);
    assertThat(run.err()).hasLineCount(1).contains("--checkpoint-dir: cannot write to ");
    assertThat(run.out()).isEmpty();
  }

  private static JsonNode train(String[] command, Path out) throws IOException {
    CommandLineRun run = CommandLineRun.of(command, "--out", out.toString());
    assertThat(run.status()).as(run.err()).isZero();
    return CommandLineRun.run(out, "sync");
  }
}
