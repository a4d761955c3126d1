package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.testing.JavaProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class UmaskIT {
  /** Runs each argument as a command line. */
  static final class Commands {
    public static void main(String[] lines) {
      for (String line : lines) {
        CommandLineRun run = CommandLineRun.of(line.split(" ", -1));
        assertThat(run.status()).as(run.err()).isZero();
      }
    }
  }

  @Test
  void everythingThatCommandsWriteHonorsTheUmask(@TempDir Path folder) throws Exception {
    try (JavaProcess commands =
        JavaProcess.of("umask", Commands.class.getName())
            .umask("007")
            .jvmOptions("-XX:TieredStopAtLevel=1")
            .directory(folder)
            .arguments(
                "datasets generate clicklog,rows=50,features=5,nonzeros=2 --out rows",
                "train --data rows --epochs 1 --out model",
                "predict --model model --data rows --out new/scores.csv")
            .start()) {
      assertThat(commands.awaitExit(Duration.ofMinutes(4))).as(commands::output).isZero();
    }
    assertThat(folder.resolve("model/weights/sync/data")).isDirectoryContaining("glob:**.parquet");
    try (Stream<Path> written = Files.walk(folder).skip(1)) {
      for (Path path : written.toList()) {
        assertForUserAndGroup(path);
      }
    }
  }

  private static void assertForUserAndGroup(Path path) throws IOException {
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
        .as("%s", path)
        .isEqualTo(Files.isDirectory(path) ? "rwxrwx---" : "rw-rw----");
  }
}
