package dev.triptych.report;

import dev.triptych.core.training.Phase;
import dev.triptych.core.training.StopReason;
import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Point;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Explains why one mode took longer than another. Time is passes times seconds per pass, and a pass
 * consists of computing, communication, waiting and scheduling. Each factor is weighted by the mean
 * of the other in the two modes, so the contributions add up to the difference in time, and a cost
 * that both modes share contributes nothing.
 *
 * @param sharedRatio the slower mode's time over the faster one's with the same optimizer, or NaN
 */
record Cause(Level level, Entry fast, Entry slow, double sharedRatio) {
  /** The parts of the time, with the number of passes first. */
  enum Factor {
    PASSES,
    COMPUTING,
    COMMUNICATION,
    WAITING,
    SCHEDULING;

    /** Returns the seconds of a whole pass for {@link #PASSES}, else of that part of it. */
    double perPass(Entry entry) {
      Breakdown spent = entry.spent();
      double seconds =
          switch (this) {
            case PASSES -> entry.secondsRun();
            case COMPUTING -> spent.computing();
            case COMMUNICATION -> spent.communicating();
            case WAITING -> spent.waiting();
            case SCHEDULING -> spent.scheduling();
          };
      return seconds / entry.passesRun();
    }

    String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Compares a mode with the winner of its contest. */
  Cause(Contest contest, Entry slow) {
    this(contest.level(), contest.contenders().get(0), slow, Double.NaN);
  }

  /**
   * Returns the factor that explains most of the difference, or null if the runs do not show it.
   */
  @Nullable Factor factor() {
    if (fast.passesRun() <= 0
        || slow.passesRun() <= 0
        || slow.typical().diverged()
        || slow.disagrees()) {
      return null;
    } else if (slow.secondsRun() <= fast.secondsRun()) {
      return null; // It was stopped before it had taken longer.
    } else if (fast.spent().total() > 0 && slow.spent().total() > 0) {
      return Collections.max(
          List.of(Factor.values()), Comparator.comparingDouble(this::contribution));
    }
    double perPass = Factor.PASSES.perPass(slow) / Factor.PASSES.perPass(fast);
    return slow.passesRun() / fast.passesRun() >= perPass ? Factor.PASSES : null;
  }

  private double contribution(Factor factor) {
    return factor == Factor.PASSES
        ? (slow.passesRun() - fast.passesRun()) * (factor.perPass(slow) + factor.perPass(fast)) / 2
        : (factor.perPass(slow) - factor.perPass(fast)) * (slow.passesRun() + fast.passesRun()) / 2;
  }

  /** A mode overfits if it fits the training rows better than the winner and misses the level. */
  private boolean isOverfitting() {
    return level.objective() == null
        && slow.seconds() == null
        && !slow.typical().stopReason().equals(StopReason.OUT_OF_TIME.optionName())
        && slow.typical().lowestObjective() < objectiveOfFast();
  }

  private double objectiveOfFast() {
    return level.reachedAt(fast.typical(), Point::objective);
  }

  /**
   * Returns true if the optimizer explains the difference. Where that was measured, most of the
   * ratio must vanish with the same optimizer. Otherwise it holds only for L-BFGS, which needs its
   * own number of passes and synchronizes only once in each, so it cannot be blamed for waiting or
   * scheduling more.
   */
  boolean isOptimizer() {
    Factor factor = factor();
    if (factor == null || isOverfitting() || fast.usesLbfgs() == slow.usesLbfgs()) {
      return false;
    }
    return Double.isNaN(sharedRatio)
        ? fast.isIn(Phase.MAIN)
            && slow.isIn(Phase.MAIN)
            && (factor == Factor.PASSES || fast.usesLbfgs())
        : sharedRatio * sharedRatio < slow.secondsRun() / fast.secondsRun();
  }

  /** Returns one or two sentences that start with the slower mode. */
  String text() {
    if (slow.hasDiverged()) {
      return "%s %s.".formatted(slow.label(), slow.result());
    } else if (slow.disagrees()) {
      return "%s did not get there, because its nodes did not agree.".formatted(slow.label());
    } else if (isOverfitting()) {
      return "%s did not get there because it overfit: its objective fell to %s, below %s's %s, but its best held-out loss was %s."
          .formatted(
              slow.label(),
              Words.significant(slow.typical().lowestObjective(), 4),
              fast.label(),
              Words.significant(objectiveOfFast(), 4),
              Words.significant(HeldOut.bestLoss(slow.typical()), 4));
    }
    String difference =
        slow.seconds() == null
            ? slow.label() + " did not get there within " + Words.seconds(slow.secondsRun())
            : "%s took %s as long as %s%s"
                .formatted(
                    slow.label(),
                    Words.times(slow.orNever() / fast.orNever()),
                    fast.label(),
                    range());
    Factor factor = factor();
    if (factor == null) {
      return difference + ".";
    }
    String optimizer =
        " The optimizer decided this rather than the architecture: %s ran %s, and %s ran %s."
            .formatted(fast.label(), fast.method(), slow.label(), slow.method());
    return difference + ", mainly because " + because(factor) + (isOptimizer() ? optimizer : "");
  }

  private String because(Factor factor) {
    if (factor == Factor.PASSES) {
      return "it needed more passes (%s versus %s)."
          .formatted(slow.passesInWords(), fast.passesInWords());
    }
    return "of %s (%s versus %s per pass)."
        .formatted(
            switch (factor) {
              case WAITING -> "waiting for other workers";
              case SCHEDULING -> "scheduling Spark tasks";
              default -> factor.text();
            },
            Words.seconds(factor.perPass(slow)),
            Words.seconds(factor.perPass(fast)));
  }

  /** The ratio of the medians can lie outside this range if one mode had more runs. */
  private String range() {
    String range = slow.pairs().range();
    String pairs =
        slow.runs().size() == fast.runs().size() ? ", seed by seed" : " on the seeds that both ran";
    return range.isEmpty() ? "" : " (" + range + pairs + ")";
  }
}
