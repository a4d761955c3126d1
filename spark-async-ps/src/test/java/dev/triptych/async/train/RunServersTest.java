package dev.triptych.async.train;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.core.optimizer.Sgd;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When shards on executors get backups by default. */
class RunServersTest {
  /** 100 million weights take 5.6 GB with their optimizer state and four snapshots. */
  @ParameterizedTest
  @CsvSource({
    "1000, 2, 2, 1024, true",
    "100000000, 4, 4, 4096, false",
    "100000000, 4, 4, 6144, true",
    "100000000, 4, 8, 4096, true",
    "100000000, 1, 2, 1024, true"
  })
  void backupsAreOmittedOnlyIfTheyCouldOverfillAServer(
      int numParameters, int shards, int servers, long heapMebibytes, boolean fit) {
    AsyncSettings settings =
        AsyncSettings.of(
            Problems.settings(2, 1, 10, 0.1, new Sgd()),
            shards,
            Deployment.EXECUTORS,
            Consistency.asp());
    assertThat(RunServers.backupsFit(settings, numParameters, servers, heapMebibytes))
        .isEqualTo(fit);
  }
}
