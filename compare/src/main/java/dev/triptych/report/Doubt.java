package dev.triptych.report;

import dev.triptych.core.training.StopReason;
import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Protocol;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Why the runs do not support a recommendation.
 *
 * @param what they leave open
 * @param remedy what would settle it
 */
record Doubt(String what, String remedy) {
  private static final double MIN_BUDGET_FACTOR = 2;

  /** Returns null if the contest's ranking can be recommended. Simulated times have no noise. */
  static @Nullable Doubt of(RunsFile file, Level level, Contest contest) {
    Entry fastest = Objects.requireNonNull(contest.fastest());
    List<String> open = new ArrayList<>();
    double factor = MIN_BUDGET_FACTOR;
    int numPairs = Integer.MAX_VALUE;
    double needed = Pairing.CLEAR_RATIO * fastest.orNever();
    for (Entry entry : contest.entries()) {
      if (file.isSimulated() || !entry.contends() || entry.equals(fastest)) {
        continue;
      }
      Run run = file.runs().get(entry.run());
      Pairing pairs =
          Pairing.of(
              runs(file, entry),
              runs(file, fastest),
              each -> level.reachedAt(each, Point::seconds));
      if (entry.seconds() != null && pairs.isUndecided()) {
        open.add(entry.label() + " took " + entry.result());
        numPairs = Math.min(numPairs, pairs.ratios().size());
        factor = Math.max(factor, (double) Pairing.RUNS_FOR_TIE / numPairs);
      } else if (wasStoppedEarly(file, entry, fastest)) {
        open.add(entry.label() + " was stopped after " + Words.seconds(run.trainSeconds()));
        factor = Math.max(factor, needed / Math.max(run.trainSeconds(), needed / 100));
      }
    }
    Protocol protocol = file.protocol();
    List<String> missing = new ArrayList<>(protocol == null ? List.of() : protocol.unfinished());
    missing.removeIf(label -> label.endsWith(Protocol.SAME_OPTIMIZER_SUFFIX));
    if (!missing.isEmpty()) {
      open.add(Words.and(missing) + " finished no run");
    }
    return open.isEmpty() ? null : new Doubt(Words.and(open), remedy(protocol, factor, numPairs));
  }

  /** Returns the labels of the modes that might have won with more time. */
  static List<String> stoppedEarly(RunsFile file, Contest contest) {
    Entry fastest = contest.fastest();
    if (fastest == null || file.isSimulated()) {
      return List.of();
    }
    return contest.entries().stream()
        .filter(entry -> entry.contends() && wasStoppedEarly(file, entry, fastest))
        .map(Entry::label)
        .toList();
  }

  /** Returns whether the budget ended a mode's run before it had clearly lost. */
  static boolean wasStoppedEarly(RunsFile file, Entry entry, Entry fastest) {
    Run run = file.runs().get(entry.run());
    return entry.seconds() == null
        && run.stopReason().equals(StopReason.OUT_OF_TIME.optionName())
        && run.trainSeconds() < Pairing.CLEAR_RATIO * fastest.orNever();
  }

  private static List<Run> runs(RunsFile file, Entry entry) {
    return entry.runs().stream().map(file.runs()::get).toList();
  }

  /** A larger budget would only enlarge a sample. */
  private static String remedy(@Nullable Protocol protocol, double factor, int numPairs) {
    if (numPairs >= Pairing.RUNS_FOR_TIE && numPairs < Integer.MAX_VALUE) {
      return "The times vary too much; repeat it on an idle machine or with more rows.";
    } else if (protocol == null || protocol.budgetSeconds() == null || protocol.sample() != null) {
      return "--seeds %d should settle it."
          .formatted(numPairs < Integer.MAX_VALUE ? Pairing.RUNS_FOR_TIE : Pairing.MIN_RUNS);
    }
    return "--budget %dm should settle it."
        .formatted((long) Math.ceil(factor * protocol.budgetSeconds() / 60));
  }
}
