package dev.triptych.report;

import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.Phase;
import dev.triptych.report.RunsFile.Protocol;
import dev.triptych.report.RunsFile.Run;
import dev.triptych.sync.ModelParallelTrainer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What limits an answer, or happened on the way to it, as far as the runs themselves show it. */
final class Notes {
  /** Gossip algorithms whose fixed point at a constant step depends on the spread of the data. */
  private static final Set<String> BIASED =
      Set.of("dpsgd", "dpsgd-atc", "push-sum", "choco", "ad-psgd", "quasi-global-momentum");

  private static final String INTERRUPTED =
      "The comparison did not finish; these are its completed runs.";

  private Notes() {}

  /** Returns the notes; {@code main} is the contest behind the recommendation, if there is one. */
  static List<String> of(
      RunsFile file,
      List<Series> all,
      @Nullable Level ranking,
      List<Level> levels,
      List<Contest> contests,
      @Nullable Contest main) {
    List<String> notes = new ArrayList<>();
    List<Run> runs = all.stream().map(Series::representative).toList();
    if (file.protocol() != null) {
      addProtocol(notes, file.protocol(), main);
    }
    RunsFile.Environment environment = file.environment();
    if (environment != null && environment.isSimulated()) {
      notes.add("Times are not measured: " + environment.master() + ".");
    }
    notes.addAll(network(file));
    int mostRuns = all.stream().mapToInt(series -> series.runs().size()).max().orElse(1);
    notes.add(
        mostRuns == 1
            ? "One run per mode: only differences of 1.5 times or more count. More --seeds resolve smaller ones."
            : "Times are medians of up to " + mostRuns + " runs with different seeds.");
    addNoise(notes, contests);
    if (main != null) {
      levels.stream()
          .filter(level -> !Precision.isMeasured(all, level, main))
          .findFirst()
          .ifPresent(
              level ->
                  notes.add(
                      "The modes were not compared at " + Words.percent(level.share()) + "."));
      main.entries().stream()
          .filter(entry -> entry.contends() && entry.seconds() == null && entry.spent().total() > 0)
          .filter(entry -> main.leastRatio(entry) < 1)
          .forEach(
              entry ->
                  notes.add(
                      entry.label()
                          + " was stopped before the winner's time, so it could still be faster."));
    }
    if (HeldOut.NEAR_BEST.equals(HeldOut.setting(all, HeldOut.RANKING)) && main != null) {
      notes.add(
          "The level is near the best held-out %s of any run, %s."
              .formatted(HeldOut.quantity(all), HeldOut.value(all, HeldOut.bestLoss(all))));
    }
    if (ranking != null && ranking.isReachedByConstant(file.problem())) {
      notes.add(
          (HeldOut.isRanking(all)
                  ? "The most popular items reach"
                  : "A constant prediction reaches")
              + " this level too.");
    }
    if (HeldOut.setting(all, HeldOut.RANKING) == null) {
      addBound(notes, runs);
    }
    for (Run run : runs) {
      addIncidents(notes, run);
      addBias(notes, file, run);
    }
    runs.stream()
        .map(run -> run.counters().get(ModelParallelTrainer.PARTITIONING_MICROS))
        .filter(Objects::nonNull)
        .findFirst()
        .ifPresent(
            micros ->
                notes.add(
                    "Model parallelism first partitioned the columns, in %s. Like loading, that is not part of its times."
                        .formatted(Words.seconds((double) micros / 1e6))));
    if (runs.stream().anyMatch(Run::isYardstick)) {
      notes.add(
          "MLlib is an unranked baseline, timed as one fit without throttling or stragglers.");
    }
    return notes.stream().distinct().toList();
  }

  /** Adds to the notes on whole fits; {@code shared} are the contests with one optimizer. */
  static List<String> ofWholeFits(
      RunsFile file, List<String> own, List<Run> runs, List<Contest> shared) {
    List<String> notes = new ArrayList<>(own);
    Protocol protocol = file.protocol();
    if (protocol != null) {
      if (protocol.ending().equals(Protocol.INTERRUPTED)) {
        notes.add(INTERRUPTED);
      } else if (protocol.unfinished().stream()
          .anyMatch(label -> label.endsWith(Protocol.SAME_OPTIMIZER_SUFFIX))) {
        notes.add(
            "No time was left to run every mode with the same optimizer; a larger --budget allows that.");
      }
      addFailures(notes, protocol);
    }
    notes.addAll(network(file));
    addNoise(notes, shared);
    for (Run run : runs) {
      addIncidents(notes, run);
      addBias(notes, file, run);
    }
    if (runs.stream().anyMatch(Run::isYardstick)) {
      notes.add("MLlib is an unranked baseline.");
    }
    return notes.stream().distinct().toList();
  }

  /** Returns a note if the runs used no network. */
  static List<String> network(RunsFile file) {
    String master = file.environment() == null ? "" : file.environment().master();
    return master.startsWith("local")
        ? List.of(
            "All workers ran %s, so no network was measured."
                .formatted(master.startsWith("local-cluster") ? "on one host" : "in one JVM"))
        : List.of();
  }

  private static void addNoise(List<String> notes, List<Contest> contests) {
    Set<String> faster = new LinkedHashSet<>();
    for (Contest control : contests) {
      Map<String, Double> seconds = new HashMap<>();
      control.entries().stream()
          .filter(entry -> control.isPlain() && entry.contends() && entry.seconds() != null)
          .forEach(entry -> seconds.put(entry.label(), entry.orNever()));
      contests.stream()
          .filter(contest -> contest.slowed() && contest.question() == control.question())
          .flatMap(contest -> contest.entries().stream())
          .filter(entry -> entry.orNever() < 0.95 * seconds.getOrDefault(entry.label(), 0.0))
          .forEach(entry -> faster.add(entry.label()));
    }
    if (!faster.isEmpty()) {
      notes.add(
          Words.and(List.copyOf(faster))
              + " took less time with a straggler than without, which suggests noise; more rows or more --seeds reduce it.");
    }
  }

  /** Returns a sentence about everything that is not real time, or an empty string. */
  static String conditions(RunsFile file, List<Run> runs) {
    List<String> parts = new ArrayList<>();
    if (file.isSimulated()) {
      parts.add("Times are simulated.");
    } else if (runs.stream().anyMatch(run -> run.slowed().hasStragglers())) {
      parts.add("Slow workers are simulated.");
    }
    runs.stream()
        .map(run -> run.slowed().throttle())
        .filter(throttle -> !throttle.isEmpty())
        .distinct()
        .forEach(throttle -> parts.add("Workers were " + throttle + "."));
    return String.join(" ", parts);
  }

  private static void addProtocol(List<String> notes, Protocol protocol, @Nullable Contest main) {
    if (protocol.sample() != null) {
      notes.add(
          "To fit the budget, the runs and their saved models used a sample: %s. The ranking may differ on all rows; a larger --budget uses more."
              .formatted(protocol.sample()));
    }
    if (protocol.ending().equals(Protocol.INTERRUPTED)) {
      notes.add(INTERRUPTED);
    } else if (protocol.ending().equals(Protocol.OUT_OF_TIME) && protocol.budgetSeconds() != null) {
      boolean isSettled = main != null && main.entries().stream().allMatch(Contest.Entry::settled);
      notes.add(
          (isSettled
                  ? "The recommendation is settled, but the time limit of %s cut other runs short."
                  : "The time limit of %s ended the comparison before the ranking was settled; a larger --budget allows more runs.")
              .formatted(Words.seconds(protocol.budgetSeconds())));
    }
    addFailures(notes, protocol);
    if (!protocol.unfinished().isEmpty()) {
      notes.add("Not ranked, because no run finished: " + Words.and(protocol.unfinished()) + ".");
    }
  }

  private static void addFailures(List<String> notes, Protocol protocol) {
    if (protocol.approximateOptimum()) {
      notes.add("The search for the optimum ran out of time, so the levels are approximate.");
    }
    protocol
        .failures()
        .forEach(
            (mode, reason) ->
                notes.add(
                    "%s could not train: %s.".formatted(mode, reason.replaceFirst("\\.$", ""))));
  }

  /** Returns text such as {@code 4 workers on 2 cores (local[2], AMD EPYC)}, or an empty string. */
  static String hardware(RunsFile file, List<Run> runs) {
    RunsFile.Environment environment = file.environment();
    String workers =
        Stream.of(trainers(runs, false), trainers(runs, true))
            .filter(text -> !text.isEmpty())
            .collect(Collectors.joining(" or "));
    if (environment == null || environment.cores() == null || workers.isEmpty()) {
      return "";
    }
    String cpu = runs.get(0).versions().get("cpu");
    return "%s on %d %s (%s%s)"
        .formatted(
            workers,
            environment.cores(),
            environment.cores() == 1 ? "core" : "cores",
            environment.master(),
            cpu == null
                ? ""
                : (environment.master().startsWith("local") ? ", " : ", driver: ") + cpu);
  }

  private static String trainers(List<Run> runs, boolean areReplicas) {
    int count =
        runs.stream()
            .filter(run -> run.settings().containsKey(LocalSteps.CORES) == areReplicas)
            .mapToInt(run -> run.workers().size())
            .max()
            .orElse(0);
    return count == 0
        ? ""
        : count + (areReplicas ? " replica" : " worker") + (count == 1 ? "" : "s");
  }

  /** Where runs ended with their epochs, another bound might have let more of them get there. */
  private static void addBound(List<String> notes, List<Run> runs) {
    String plus =
        runs.stream().anyMatch(run -> run.has(Phase.REFINEMENT)) ? ", plus refinement" : "";
    runs.stream()
        .filter(run -> run.stopReason().equals("completed"))
        .map(run -> run.settings().get("epochs"))
        .filter(epochs -> epochs != null)
        .findFirst()
        .ifPresent(
            epochs -> notes.add("Each mode ran for at most %s epochs%s.".formatted(epochs, plus)));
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
    String absent = run.settings().get("underrepresented-workers");
    if (absent != null) {
      notes.add(
          "During %s the workers %s were lost for too long, so their rows are underrepresented."
              .formatted(run.mode(), absent));
    }
    if (run.settings().containsKey("restarts") || run.settings().containsKey("membership")) {
      notes.add(
          "The %s run recovered from lost tasks; its settings have the details."
              .formatted(run.mode()));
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
