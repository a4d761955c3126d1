package dev.triptych.core.plan;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The settings that replicas cannot honor, and that therefore select workers that exchange every
 * gradient. Internal; public for the estimators and the command line.
 */
public final class WorkerSettings {
  private static final List<String> ALL = List.of("sync", "async", "gossip");
  private static final List<String> SYNC = List.of("sync");
  private static final List<String> ASYNC = List.of("async");
  private static final List<String> GOSSIP = List.of("gossip");

  /**
   * One setting.
   *
   * @param param empty if estimators have none
   * @param honored the values that also describe replicas
   */
  private record Entry(String option, String param, List<String> modes, Set<String> honored) {
    Entry(String option, String param, List<String> modes, String... honored) {
      this(option, param, modes, Set.of(honored));
    }
  }

  private static final List<Entry> ENTRIES =
      List.of(
          new Entry("--workers", "numWorkers", ALL),
          new Entry("--batch", "batchSize", ALL),
          new Entry("--optimizer", "optimizer", ALL),
          new Entry("--schedule", "schedule", ALL),
          new Entry("--partition", "", ALL, "iid"),
          new Entry("--slow-worker", "", ALL),
          new Entry("--pace", "", ALL),
          new Entry("--compute-delay", "", ALL),
          new Entry("--local-steps", "", List.of("sync", "gossip"), "1"),
          new Entry("--wire", "", ASYNC, "int8"),
          new Entry("--wire", "", GOSSIP, "float32", "int8"), // Gossip ignores int8.
          new Entry("--sync-algorithm", "syncAlgorithm", SYNC, "lbfgs"),
          new Entry("--aggregation", "aggregation", SYNC, "all-reduce"),
          new Entry("--parallelism", "", SYNC, "data"),
          new Entry("--backup-workers", "", SYNC, "0"),
          new Entry("--consistency", "consistency", ASYNC, "asp"),
          new Entry("--staleness", "", ASYNC),
          new Entry("--delay-rule", "", ASYNC, "none"),
          new Entry("--transport", "", ASYNC, "socket"),
          new Entry("--kkt-filter", "", ASYNC),
          new Entry("--push-every", "", ASYNC, "1"),
          new Entry("--gossip-algorithm", "gossipAlgorithm", GOSSIP, ReplicaPlan.GOSSIP_ALGORITHM),
          new Entry("--topology", "topology", GOSSIP, ReplicaPlan.TOPOLOGY),
          new Entry("--mixing", "mixing", GOSSIP),
          new Entry("--global-average-every", "", GOSSIP),
          new Entry("--allow-disconnected", "", GOSSIP));

  private WorkerSettings() {}

  /**
   * Returns the first setting that rules out replicas in one of the modes, or null.
   *
   * @param explicit the values that the user has set, by the name of the option or param
   */
  public static @Nullable String conflict(List<String> modes, Map<String, String> explicit) {
    for (Entry entry : ENTRIES) {
      String name = explicit.containsKey(entry.param) ? entry.param : entry.option;
      if (explicit.containsKey(name)
          && !Collections.disjoint(modes, entry.modes)
          && !entry.honored.contains(explicit.get(name))) {
        return name;
      }
    }
    return null;
  }
}
