package dev.triptych.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Spark's own tests of its estimators, with ours in their place. */
@Tag("drill")
@Tag("extended")
class SparksOwnTestsIT {
  @Test
  void passOnTheOldestAndTheNewestSpark() throws Exception {
    Process process =
        new ProcessBuilder("bin/check-spark-versions", "--own-tests")
            .directory(Path.of("..").toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    System.out.println(output); // how many there were, or why they were skipped
    assertThat(process.waitFor()).as(output).isZero();
  }
}
