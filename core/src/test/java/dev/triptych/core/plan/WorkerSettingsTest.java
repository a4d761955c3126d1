package dev.triptych.core.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WorkerSettingsTest {
  @ParameterizedTest
  @CsvSource({
    "async, consistency, asp, false",
    "async, --consistency, asp, false",
    "async, consistency, bsp, true",
    "async, --push-every, 1, false",
    "async, --push-every, 2, true",
    "async, --kkt-filter, '', true",
    "async, --shards, 2, false",
    "sync, --partition, iid, false",
    "sync, --topology, ring, false",
    "async, --wire, int8, false",
    "async, --wire, float32, true",
    "gossip, --wire, float32, false",
    "gossip, --wire, float64, true",
    "sync, --aggregation, all-reduce, false",
    "sync, aggregation, tree, true",
    "gossip, --gossip-algorithm, dpsgd-atc, false",
    "gossip, topology, one-peer-exponential, false",
    "gossip, topology, ring, true",
    "gossip, gossipAlgorithm, gradient-tracking, true"
  })
  void onlyWhatReplicasCannotHonorRulesThemOut(
      String mode, String name, String value, boolean conflicts) {
    assertThat(WorkerSettings.conflict(List.of(mode), Map.of(name, value)))
        .isEqualTo(conflicts ? name : null);
  }
}
