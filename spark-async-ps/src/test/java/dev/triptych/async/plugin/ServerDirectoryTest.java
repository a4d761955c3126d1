package dev.triptych.async.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** How many executors a run waits for. */
class ServerDirectoryTest {

  @Test
  void aRunWithABackupWaitsForTheSecondExecutorEvenIfSparkHasOnlyOneYet() {
    assertThat(ServerDirectory.enough(1, 2, 2)).isEqualTo(2);
    assertThat(ServerDirectory.enough(1, 4, 1)).as("shards share an executor").isEqualTo(1);
    assertThat(ServerDirectory.enough(3, 4, 2)).as("all that are there").isEqualTo(3);
  }

  @Test
  void theWaitHasABoundAndNamesWhoCame() {
    ServerDirectory directory = new ServerDirectory();
    assertThat(directory.receive("0 host-a:7171")).isEqualTo("registered");
    assertThatThrownBy(() -> directory.await(() -> 2, Duration.ofMillis(1), () -> {}))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining(
            "for 2 executors with a parameter server, only 1 registered: {0=host-a");
  }
}
