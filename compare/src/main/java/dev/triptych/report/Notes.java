package dev.triptych.report;

import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.Phase;
import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Protocol;
import dev.triptych.report.RunsFile.Run;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.sync.ModelParallelTrainer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What limits an answer, or happened on the way to it, as far as the runs themselves show it. */
final class Notes {
  /** Gossip algorithms whose fixed point at a constant step depends on the spread of the data. */
  private static final Set<String> BIASED =
      Set.of("dpsgd", "dpsgd-atc", "push-sum", "choco", "ad-psgd", "quasi-global-momentum");

  private final Set<String> notes = new LinkedHashSet<>();
  private final Race race;
  private final RunsFile file;

  private Notes(Race race) {
    this.race = race;
    this.file = race.file;
  }

  /** Returns the notes on a race, or on whole fits and the race beside them. */
  static List<String> of(Race race, @Nullable FitText fits) {
    return new Notes(race).collect(fits);
  }

  private List<String> collect(@Nullable FitText fits) {
    List<Run> runs = race.all.stream().map(Series::representative).toList();
    if (fits != null) {
      notes.addAll(fits.notes());
    }
    if (file.protocol() != null) {
      addProtocol(file.protocol());
    }
    if (file.environment() != null && file.isSimulated()) {
      add("Times are not measured: %s.", file.environment().master());
    }
    notes.addAll(network(file));
    if (fits == null) {
      int mostRuns = race.all.stream().mapToInt(series -> series.runs().size()).max().orElse(1);
      notes.add(
          mostRuns == 1
              ? "One run per mode: only differences of 1.5 times or more count. More --seeds resolve smaller ones."
              : "Times are medians of up to " + mostRuns + " runs with different seeds.");
    }
    addNoise();
    if (fits == null) {
      addLevel(runs);
    }
    if (race.level != null
        && (fits == null || !race.explained.isEmpty())
        && race.level.isReachedByConstant(file.problem())) {
      add(
          "%s %s too.",
          race.heldOut.isRanking()
              ? "The most popular items reach"
              : "A constant prediction reaches",
          fits == null ? "this level" : "the level of the runs with the same optimizer");
    }
    runs.forEach(this::addIncidents);
    runs.stream()
        .map(run -> run.counters().get(ModelParallelTrainer.PARTITIONING_MICROS))
        .filter(micros -> micros != null && fits == null)
        .findFirst()
        .ifPresent(
            micros ->
                add(
                    "Model parallelism first partitioned the columns, in %s. Like loading, that is not part of its times.",
                    Words.seconds((double) micros / 1e6)));
    if (runs.stream().anyMatch(Run::isYardstick)) {
      add(
          "MLlib is an unranked baseline%s.",
          fits == null ? ", timed as one fit without throttling or stragglers" : "");
    }
    return List.copyOf(notes);
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private void add(String format, @Nullable Object... arguments) {
    notes.add(format.formatted(arguments));
  }

  /** Whole fits have their own notes on the sample and on candidates without a fit. */
  private void addProtocol(Protocol protocol) {
    boolean hasFits = file.fits() != null;
    if (!hasFits && protocol.sample() != null) {
      add(
          "To fit the budget, the runs and their saved models used a sample: %s. The ranking may differ on all rows; a larger --budget uses more.",
          protocol.sample());
    }
    if (protocol.ending().equals(Protocol.INTERRUPTED)) {
      add("The comparison did not finish; these are its completed runs.");
    } else if (hasFits) {
      if (protocol.unfinished().stream()
          .anyMatch(label -> label.endsWith(Protocol.SAME_OPTIMIZER_SUFFIX))) {
        add(
            "No time was left to run every mode with the same optimizer; a larger --budget allows that.");
      }
    } else if (protocol.ending().equals(Protocol.OUT_OF_TIME) && protocol.budgetSeconds() != null) {
      String limit = Words.seconds(protocol.budgetSeconds());
      if (race.main != null && race.main.entries().stream().allMatch(Entry::settled)) {
        add("The recommendation is settled, but the time limit of %s cut other runs short.", limit);
      } else {
        add(
            "The time limit of %s ended the comparison before the ranking was settled; a larger --budget allows more runs.",
            limit);
      }
    }
    if (protocol.approximateOptimum()) {
      add("The search for the optimum ran out of time, so the levels are approximate.");
    }
    protocol
        .failures()
        .forEach(
            (mode, reason) ->
                add("%s could not train: %s.", mode, reason.replaceFirst("\\.$", "")));
    if (!hasFits && !protocol.unfinished().isEmpty()) {
      add("Not ranked, because no run finished: %s.", Words.and(protocol.unfinished()));
    }
  }

  /** Says what the level is, and where the runs say nothing about one. */
  private void addLevel(List<Run> runs) {
    Contest main = race.main;
    HeldOut heldOut = race.heldOut;
    String rankedBy = heldOut.setting(Run.RANKED_BY);
    if (main != null) {
      race.levels.stream()
          .filter(level -> !race.isMeasured(main, level))
          .findFirst()
          .ifPresent(
              level -> add("The modes were not compared at %s.", Words.percent(level.share())));
      for (Entry entry : main.contenders()) {
        if (entry.seconds() == null
            && !entry.disagrees()
            && entry.spent().total() > 0
            && main.leastRatio(entry) < 1) {
          add(
              "%s was stopped before the winner's time, so it could still be faster.",
              entry.label());
        }
      }
      if (Run.NEAR_BEST.equals(rankedBy)) {
        add(
            "The level is near the best held-out %s of any run, %s.",
            heldOut.quantity(), heldOut.value(heldOut.bestLoss()));
      }
    }
    // Where runs ended with their epochs, another bound might have let more of them get there.
    String plus =
        runs.stream().anyMatch(run -> run.has(Phase.REFINEMENT)) ? ", plus refinement" : "";
    runs.stream()
        .filter(run -> rankedBy == null && run.stopReason().equals("completed"))
        .map(run -> run.settings().get("epochs"))
        .filter(Objects::nonNull)
        .findFirst()
        .ifPresent(epochs -> add("Each mode ran for at most %s epochs%s.", epochs, plus));
  }

  private void addNoise() {
    Set<String> faster = new LinkedHashSet<>();
    for (Contest control : race.explained) {
      Map<String, Double> seconds = new HashMap<>();
      control.contenders().stream()
          .filter(entry -> control.isPlain() && entry.seconds() != null)
          .forEach(entry -> seconds.put(entry.label(), entry.orNever()));
      race.explained.stream()
          .filter(contest -> contest.slowed() && contest.question() == control.question())
          .flatMap(contest -> contest.entries().stream())
          .filter(entry -> entry.orNever() < 0.95 * seconds.getOrDefault(entry.label(), 0.0))
          .forEach(entry -> faster.add(entry.label()));
    }
    if (!faster.isEmpty()) {
      add(
          "%s took less time with a straggler than without, which suggests noise; more rows or more --seeds reduce it.",
          Words.and(List.copyOf(faster)));
    }
  }

  private void addIncidents(Run run) {
    Map<String, String> settings = run.settings();
    String servers = settings.get("servers-lost");
    if (servers != null) {
      add(
          "During %s the server %s was lost and its backup took over; the longest pause was %s.",
          run.mode(), servers, settings.get("longest-pause"));
    }
    String nodes = settings.get("missed-nodes");
    if (nodes != null) {
      add(
          "During %s the nodes %s were temporarily unreachable; the others continued.",
          run.mode(), nodes);
    }
    String absent = settings.get("underrepresented-workers");
    if (absent != null) {
      add(
          "During %s the workers %s were lost for too long, so their rows are underrepresented.",
          run.mode(), absent);
    }
    if (settings.containsKey("restarts") || settings.containsKey("membership")) {
      add("The %s run recovered from lost tasks; its settings have the details.", run.mode());
    }
    if (run.algorithm().equals("hogwild")) {
      add("Hogwild updates weights without locks, so runs are not reproducible.");
    }
    String partition = file.data().details().getOrDefault(RunsFile.Data.PARTITION, "iid");
    if (BIASED.contains(run.algorithm())
        && !partition.equals("iid")
        && "constant".equals(settings.get("schedule"))) {
      add(
          "%s can converge to a biased point on non-IID data (partition %s); gradient-tracking does not.",
          run.algorithm(), partition);
    }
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

  /** Returns a sentence about everything that is not real time, or an empty string. */
  static String conditions(Race race) {
    List<String> parts = new ArrayList<>();
    if (race.file.isSimulated()) {
      parts.add("Times are simulated.");
    } else if (race.raced.stream().anyMatch(run -> run.slowed().hasStragglers())) {
      parts.add("Where a run has a slow worker, it is simulated.");
    }
    race.raced.stream()
        .map(run -> run.slowed().throttle())
        .filter(throttle -> !throttle.isEmpty())
        .distinct()
        .forEach(throttle -> parts.add("Workers were " + throttle + "."));
    return String.join(" ", parts);
  }

  /** Returns text such as {@code 4 workers on 2 cores (local[2], AMD EPYC)}, or an empty string. */
  static String hardware(Race race) {
    RunsFile.Environment environment = race.file.environment();
    String workers = Words.joined(" or ", trainers(race.raced, false), trainers(race.raced, true));
    if (environment == null || environment.cores() == null || workers.isEmpty()) {
      return "";
    }
    String cpu = race.raced.get(0).versions().get("cpu");
    String separator = environment.master().startsWith("local") ? ", " : ", driver: ";
    return "%s on %s (%s)"
        .formatted(
            workers,
            InputNotes.count(environment.cores(), "core"),
            environment.master() + (cpu == null ? "" : separator + cpu));
  }

  /**
   * Returns text such as {@code 4 executors with 16 cores in all, and 8 GB of heap each}, or an
   * empty string.
   */
  static String executors(RunsFile file) {
    RunsFile.Environment on = file.environment();
    if (on == null
        || on.cores() == null
        || on.executors() == null
        || on.executorHeapBytes() == null) {
      return "";
    }
    return (on.executors() == 1
            ? "%s with %s and %s of heap"
            : "%s with %s in all, and %s of heap each")
        .formatted(
            InputNotes.count(on.executors(), "executor"),
            InputNotes.count(on.cores(), "core"),
            Words.bytes(on.executorHeapBytes()));
  }

  private static String trainers(List<Run> runs, boolean areReplicas) {
    int count =
        runs.stream()
            .filter(run -> run.settings().containsKey(LocalSteps.CORES) == areReplicas)
            .mapToInt(run -> run.workers().size())
            .max()
            .orElse(0);
    return count == 0 ? "" : InputNotes.count(count, areReplicas ? "replica" : "worker");
  }
}
