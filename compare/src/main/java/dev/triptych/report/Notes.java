package dev.triptych.report;

import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** What limits an answer, or happened on the way to it, as far as the runs themselves show it. */
final class Notes {
  /** Gossip algorithms whose fixed point at a constant step depends on the spread of the data. */
  private static final Set<String> BIASED =
      Set.of("dpsgd", "dpsgd-atc", "push-sum", "choco", "ad-psgd", "quasi-global-momentum");

  private Notes() {}

  static List<String> of(RunsFile file, List<Series> all) {
    List<String> notes = new ArrayList<>();
    List<Run> runs = all.stream().map(Series::representative).toList();
    int seeds = all.stream().mapToInt(series -> series.runs().size()).min().orElse(1);
    notes.add(
        seeds == 1
            ? "One run per mode: only differences of 1.5 times or more count. Use --seeds 5 to"
                + " resolve smaller ones."
            : "Medians of " + seeds + " runs with different seeds.");
    RunsFile.Environment environment = file.environment();
    if (environment != null && environment.isSimulated()) {
      notes.add("Times are not measured: " + environment.master() + ".");
    }
    addPace(notes, file, runs);
    addBound(notes, runs);
    for (Run run : runs) {
      addIncidents(notes, run);
      addBias(notes, file, run);
    }
    if (runs.stream().anyMatch(Run::isYardstick)) {
      notes.add(
          "MLlib is an unranked baseline, timed as one fit without throttling or stragglers.");
    }
    return notes.stream().distinct().toList();
  }

  private static void addPace(List<String> notes, RunsFile file, List<Run> runs) {
    List<String> paces =
        runs.stream().filter(run -> !run.isYardstick()).map(SlowWorkers::pace).distinct().toList();
    Integer cores = file.environment() == null ? null : file.environment().cores();
    if (paces.size() == 1 && !paces.get(0).isEmpty()) {
      notes.add(
          "Workers were throttled to at least %s, so that %d workers%s emulate separate machines."
              .formatted(
                  paces.get(0),
                  runs.stream().mapToInt(run -> run.workers().size()).max().orElse(0),
                  cores == null ? "" : " on " + cores + (cores == 1 ? " core" : " cores")));
    }
  }

  /** Where runs ended with their epochs, another bound might have let more of them get there. */
  private static void addBound(List<String> notes, List<Run> runs) {
    runs.stream()
        .filter(run -> run.stopReason().equals("completed"))
        .map(run -> run.settings().get("epochs"))
        .filter(epochs -> epochs != null)
        .findFirst()
        .ifPresent(epochs -> notes.add("Each mode ran for at most %s epochs.".formatted(epochs)));
  }

  private static void addIncidents(List<String> notes, Run run) {
    String servers = run.settings().get("servers-lost");
    if (servers != null) {
      notes.add(
          "During %s the server %s was lost and its backup took over; the longest pause was %s."
              .formatted(run.mode(), servers, run.settings().get("longest-pause")));
    }
    String nodes = run.settings().get("missed-nodes");
    if (nodes != null) {
      notes.add(
          "During %s the nodes %s were temporarily unreachable; the others continued."
              .formatted(run.mode(), nodes));
    }
    if (run.algorithm().equals("hogwild")) {
      notes.add("Hogwild updates weights without locks, so runs are not reproducible.");
    }
  }

  /** Plain gossip with a constant step over data that differ from node to node. */
  private static void addBias(List<String> notes, RunsFile file, Run run) {
    String partition = file.data().details().getOrDefault("partition", "iid");
    if (run.mode().equals("gossip")
        && !partition.equals("iid")
        && "constant".equals(run.settings().get("schedule"))
        && BIASED.contains(run.algorithm())) {
      notes.add(
          "%s can converge to a biased point on non-IID data (partition %s); gradient-tracking does not."
              .formatted(run.algorithm(), partition));
    }
  }
}
