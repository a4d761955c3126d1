package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.experiment.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Model.CommandSpec;

class ConfigFileTest {
  @TempDir Path folder;

  @Test
  void aListIsSeveralValues() throws IOException {
    Path file = folder.resolve("experiment.yaml");
    Files.writeString(
        file, "conf:\n- spark.a=1,2\n- spark.b=3\nmodes: [sync, async]\nworkers: 8\n");
    String[] arguments = {"compare", "--workers", "2", "--config", file.toString()};
    CommandSpec compare =
        Triptych.commandLine(arguments).parseArgs(arguments).subcommand().commandSpec();

    assertThat(compare.findOption("--conf").<Object>getValue())
        .isEqualTo(List.of("spark.a=1,2", "spark.b=3"));
    assertThat(compare.findOption("--modes").<Object>getValue())
        .isEqualTo(List.of(Mode.SYNC, Mode.ASYNC));
    assertThat(compare.findOption("--workers").<Object>getValue()).isEqualTo("2");
  }

  @Test
  void theCommandThatRepeatsARunNamesAnotherFolderThanTheFile() throws IOException {
    Path file = Files.writeString(folder.resolve("experiment.yaml"), "out: results\n");
    String[] arguments = {"compare", "--config", file.toString(), "--out", "results-2"};
    CommandSpec compare =
        Triptych.commandLine(arguments).parseArgs(arguments).subcommand().commandSpec();

    assertThat(new CommandText(compare, new SparkConf()).command())
        .isEqualTo("bin/triptych compare --config " + file + " --out results-2-again");
  }
}
