package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.InvalidInputException;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.apache.spark.SparkConf;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class StagedOutputIT {
  @TempDir Path folder;

  private final JavaRDD<String> lines =
      SparkSessions.localContext().parallelize(List.of("a", "b", "c", "d", "e", "f"), 3);

  private StagedOutput staged(String name) throws IOException {
    return new StagedOutput(
        "--out", Location.of("--out", folder.resolve(name).toString(), new SparkConf()));
  }

  @Test
  void aFolderAppearsCompleteAndHasOnlyItsParts() throws IOException {
    try (StagedOutput output = staged("rows")) {
      output.saveText(lines, false);
      assertThat(folder.resolve("rows")).doesNotExist();
      output.publishParts(".txt");
    }
    assertThat(folder.toFile().list()).containsExactly("rows");
    assertThat(folder.resolve("rows").toFile().list())
        .containsExactlyInAnyOrder("part-00000.txt", "part-00001.txt", "part-00002.txt");
    assertThat(folder.resolve("rows/part-00001.txt")).hasContent("c\nd\n");
  }

  @Test
  void compressedPartsAreJoinedInOrder() throws IOException {
    try (StagedOutput output = staged("rows.gz")) {
      output.saveText(lines, true);
      output.publishJoined("");
    }
    try (InputStream in = new GZIPInputStream(Files.newInputStream(folder.resolve("rows.gz")))) {
      assertThat(new String(in.readAllBytes(), StandardCharsets.UTF_8))
          .isEqualTo("a\nb\nc\nd\ne\nf\n");
    }
  }

  @Test
  void aFailedJobLeavesNothing() throws IOException {
    JavaRDD<String> failing =
        lines.map(
            line -> {
              if (TaskContext.getPartitionId() == 2) {
                throw new IOException("No space left on device");
              }
              return line;
            });
    try (StagedOutput output = staged("rows")) {
      assertThatThrownBy(() -> output.saveText(failing, false))
          .hasRootCauseMessage("No space left on device");
    }
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void aTargetThatAppearsMeanwhileIsKept() throws IOException {
    try (StagedOutput output = staged("rows.txt")) {
      output.saveText(lines, false);
      Files.writeString(folder.resolve("rows.txt"), "mine");
      assertThatThrownBy(() -> output.publishJoined(""))
          .isInstanceOf(InvalidInputException.class)
          .hasMessageContaining("exists");
    }
    assertThat(folder.resolve("rows.txt")).hasContent("mine");
    assertThatThrownBy(() -> staged("rows.txt/below")).hasMessageStartingWith("--out: cannot");
  }
}
