package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Without a terminal, as tests are. */
class TaskProgressTest {
  private static final long SECOND = 1_000_000_000;

  private final StringWriter log = new StringWriter();
  private long now = 95 * SECOND;

  @Test
  void aLogHearsAtMostOnceInAnIntervalAndOnceAtTheEnd() {
    TaskProgress task = task("sync, seed 2 (2 of 3)", TaskProgress.EPOCHS);
    now = 101 * SECOND;
    task.progressed(0.5, 10);
    assertThat(said()).isEqualTo("sync, seed 2 (2 of 3): epoch 0.5 of 10 (5%), 6 s\n");
    for (int k = 0; k < 1_000; k++) {
      now++;
      task.progressed(1, 10);
    }
    assertThat(said()).isEmpty();
    now = 106 * SECOND;
    task.progressed(12, 10);
    assertThat(said()).isEqualTo("sync, seed 2 (2 of 3): epoch 10.0 of 10 (100%), 11 s\n");
    now = 107 * SECOND;
    task.end("");
    assertThat(said()).isEqualTo("sync, seed 2 (2 of 3): epoch 10.0 of 10 (100%), 12 s, done\n");
  }

  @Test
  void aRunThatNeverMovedIsNotSaidToBeDone() {
    task("sync", TaskProgress.EPOCHS).end("");
    assertThat(said()).isEmpty();
  }

  @Test
  void downloadsAreCountedInBytes() {
    TaskProgress small = task("a9a", TaskProgress.BYTES);
    TaskProgress large = task("mnist", TaskProgress.BYTES);
    now += 5 * SECOND;
    small.progressed(65_536, 196_455);
    assertThat(said()).isEqualTo("a9a: 66 of 196 kB (33%), 5 s\n");
    now += SECOND;
    large.progressed(2_560_000, 15_000_000);
    assertThat(said()).isEqualTo("mnist: 2.6 of 15.0 MB (17%), 6 s\n");
  }

  @Test
  void aShortTaskSaysOnlyThatItIsDone() {
    TaskProgress task = task("a9a", TaskProgress.BYTES);
    task.progressed(196_455, 196_455);
    assertThat(said()).isEmpty();
    now += 2 * SECOND;
    task.end(": 3 rows");
    assertThat(said()).isEqualTo("a9a: 196 of 196 kB (100%), 2 s, done: 3 rows\n");
  }

  private TaskProgress task(String name, TaskProgress.Amounts amounts) {
    return new TaskProgress(
        name, amounts, Duration.ofSeconds(5), new PrintWriter(log), () -> this.now);
  }

  private String said() {
    String said = log.toString().replace(System.lineSeparator(), "\n");
    log.getBuffer().setLength(0);
    return said;
  }
}
