package dev.triptych.report;

import dev.triptych.core.training.Phase;
import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Explains why one mode took longer than another. Time is passes times seconds per pass, and a pass
 * consists of computing, communication, waiting and scheduling. Each factor is weighted by the mean
 * of the other in the two modes, so the contributions add up to the difference in time, and a cost
 * that both modes share contributes nothing.
 *
 * @param sharedRatio the slower mode's time over the faster one's with the same optimizer, if
 *     measured
 */
record Cause(
    Side fast, Side slow, @Nullable Overfitting overfitting, @Nullable Double sharedRatio) {
  /**
   * The slower mode's lowest objective and held-out loss, and the other's objective at the level.
   */
  record Overfitting(double objective, double objectiveOfFast, double heldOutLoss) {}

  Cause(Side fast, Side slow) {
    this(fast, slow, null, null);
  }

  /** The parts of the time, with the number of passes first. */
  enum Factor {
    PASSES("passes", Breakdown::total),
    COMPUTING("computing", Breakdown::computing),
    COMMUNICATION("communication", Breakdown::communicating),
    WAITING("waiting", Breakdown::waiting),
    SCHEDULING("scheduling", Breakdown::scheduling);

    final String text;

    @SuppressWarnings("ImmutableEnumChecker")
    final ToDoubleFunction<Breakdown> seconds;

    Factor(String text, ToDoubleFunction<Breakdown> seconds) {
      this.text = text;
      this.seconds = seconds;
    }
  }

  /** One mode up to the level or, if it missed that, up to the end of its run. */
  record Side(Entry entry, Run run) {
    static Side of(Entry entry, List<Run> representatives) {
      return new Side(entry, representatives.get(entry.series()));
    }

    double passes() {
      return entry.passes() != null
          ? entry.passes()
          : Objects.requireNonNullElse(entry.passesInVain(), 0.0);
    }

    /** Returns the seconds of a whole pass for {@link Factor#PASSES}, else of that part of it. */
    double perPass(Factor factor) {
      double seconds =
          entry.seconds() != null
              ? entry.seconds()
              : hasBreakdown() ? entry.spent().total() : run.trainSeconds();
      return (factor == Factor.PASSES ? seconds : factor.seconds.applyAsDouble(entry.spent()))
          / passes();
    }

    boolean hasBreakdown() {
      return entry.spent().total() > 0;
    }

    boolean usesLbfgs() {
      return "lbfgs".equals(run.settings().get("sync-algorithm"));
    }
  }

  /**
   * Returns the factor that explains most of the difference, or null if the runs do not show it.
   */
  @Nullable Factor factor() {
    if (fast.passes() <= 0 || slow.passes() <= 0 || slow.run.diverged()) {
      return null;
    }
    if (slow.passes() * slow.perPass(Factor.PASSES)
        <= fast.passes() * fast.perPass(Factor.PASSES)) {
      return null; // It was stopped before it had taken longer.
    }
    if (!fast.hasBreakdown() || !slow.hasBreakdown()) {
      return slow.passes() / fast.passes()
              >= slow.perPass(Factor.PASSES) / fast.perPass(Factor.PASSES)
          ? Factor.PASSES
          : null;
    }
    return Collections.max(
        List.of(Factor.values()), Comparator.comparingDouble(this::contribution));
  }

  private double contribution(Factor factor) {
    return factor == Factor.PASSES
        ? (slow.passes() - fast.passes()) * (slow.perPass(factor) + fast.perPass(factor)) / 2
        : (slow.perPass(factor) - fast.perPass(factor)) * (slow.passes() + fast.passes()) / 2;
  }

  /**
   * Returns true if the optimizer explains the difference. Where that was measured, most of the
   * ratio must vanish with the same optimizer. Otherwise it holds only for L-BFGS, which needs its
   * own number of passes and synchronizes only once in each, so it cannot be blamed for waiting or
   * scheduling more.
   */
  boolean isOptimizer() {
    Factor factor = factor();
    if (factor == null || overfitting != null) {
      return false;
    } else if (sharedRatio != null) {
      double ratio = slow.passes() * slow.perPass(Factor.PASSES) / fast.entry.orNever();
      return fast.usesLbfgs() != slow.usesLbfgs() && sharedRatio * sharedRatio < ratio;
    }
    return fast.entry.isIn(Phase.MAIN)
        && slow.entry.isIn(Phase.MAIN)
        && fast.usesLbfgs() != slow.usesLbfgs()
        && (factor == Factor.PASSES || fast.usesLbfgs());
  }

  /** Returns one or two sentences that start with the slower mode. */
  String text() {
    Entry other = slow.entry;
    if (other.result().startsWith("diverged")) {
      return "%s %s.".formatted(other.label(), other.result());
    }
    if (overfitting != null) {
      return "%s did not get there because it overfit: its objective fell to %s, below %s's %s, but its best held-out loss was %s."
          .formatted(
              other.label(),
              Words.significant(overfitting.objective, 4),
              fast.entry.label(),
              Words.significant(overfitting.objectiveOfFast, 4),
              Words.significant(overfitting.heldOutLoss, 4));
    }
    String difference =
        other.seconds() == null
            ? other.label() + other.result().replaceFirst("^not", " did not get there")
            : "%s took %s as long as %s%s"
                .formatted(
                    other.label(),
                    Words.times(other.orNever() / fast.entry.orNever()),
                    fast.entry.label(),
                    range());
    Factor factor = factor();
    if (factor == null) {
      return difference + ".";
    }
    if (factor == Factor.PASSES) {
      return "%s, mainly because it needed more passes (%s%s versus %s).%s"
          .formatted(
              difference,
              other.seconds() == null ? "over " : "",
              Words.significant(slow.passes(), 2),
              Words.significant(fast.passes(), 2),
              optimizer());
    }
    return "%s, mainly because of %s (%s versus %s per pass).%s"
        .formatted(
            difference,
            switch (factor) {
              case WAITING -> "waiting for other workers";
              case SCHEDULING -> "scheduling Spark tasks";
              default -> factor.text;
            },
            Words.seconds(slow.perPass(factor)),
            Words.seconds(fast.perPass(factor)),
            optimizer());
  }

  /** The ratio of the medians can lie outside this range if one mode had more runs. */
  private String range() {
    String pairs =
        slow.entry.runs().size() == fast.entry.runs().size()
            ? ", seed by seed"
            : " on the seeds that both ran";
    return slow.entry.ratioRange().isEmpty() ? "" : " (" + slow.entry.ratioRange() + pairs + ")";
  }

  private String optimizer() {
    return !isOptimizer()
        ? ""
        : " The optimizer decided this rather than the architecture: %s ran %s, and %s ran %s."
            .formatted(
                fast.entry.label(), fast.entry.method(), slow.entry.label(), slow.entry.method());
  }

  /** Returns a sentence for each phase but the main one in which modes reached the level. */
  static List<String> phases(Level level, Contest contest) {
    List<String> sentences = new ArrayList<>();
    for (Phase phase : Phase.values()) {
      List<String> labels =
          contest.entries().stream()
              .filter(entry -> entry.seconds() != null && entry.isIn(phase))
              .map(Entry::label)
              .toList();
      String when =
          switch (phase) {
            case WARM_START ->
                "during the warm start, before any L-BFGS step: workers ran AdaGrad locally and averaged their weights after each pass";
            case MAIN -> "";
            case REFINEMENT -> "only during the refinement with synchronous L-BFGS";
            case PRUNING -> "only when small weights were pruned after training";
            case BEST_WEIGHTS -> "only when training returned to its best validated weights";
            case INTERCEPT -> "only when the intercept was fitted after training";
          };
      if (!labels.isEmpty() && !when.isEmpty()) {
        sentences.add("%s %s %s.".formatted(Words.and(labels), level.words(), when));
      }
    }
    return sentences;
  }
}
