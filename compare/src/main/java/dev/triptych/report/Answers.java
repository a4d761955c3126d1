package dev.triptych.report;

import dev.triptych.core.training.Phase;
import dev.triptych.report.Contest.Entry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Says who won each contest of a race, and why. */
record Answers(Race race) {
  /** Smaller ratios of passes can come from rounding or from the seed. */
  private static final double MORE_PASSES = 1.2;

  /** Leaves the outcome of one contest to the headline. */
  String of(Contest contest) {
    List<String> sentences = new ArrayList<>();
    boolean isMain = contest.equals(race.main);
    if (contest.isExtra()
        || !(race.main == null ? contest.equals(race.explained.get(0)) : isMain)) {
      sentences.add(conditions(contest) + ", " + outcome(contest));
    }
    Cause cause = cause(contest);
    if (cause != null) {
      boolean needsConditions = isMain && !contest.isPlain();
      sentences.add(
          (needsConditions ? Words.capitalized(contest.where()) + ", " : "") + cause.text());
    }
    if (isMain) {
      addPhases(sentences, contest);
      addModelParallelism(sentences, contest, cause);
    }
    return String.join(" ", sentences);
  }

  private static String conditions(Contest contest) {
    return contest.isExtra()
        ? "With the same optimizer"
            + (contest.slowed() ? " and " + contest.workers() : contest.unlessPlain(" "))
        : Words.capitalized(contest.where());
  }

  private String outcome(Contest contest) {
    Entry fastest = contest.fastest();
    List<String> first = contest.first();
    List<String> stopped = contest.stoppedEarly().stream().map(Entry::label).toList();
    Contest main = contest.isExtra() ? null : race.main;
    if (fastest == null) {
      return "no mode " + contest.level().words() + ".";
    } else if (contest.contenders().size() == 1) {
      return "%s took %s.".formatted(fastest.label(), fastest.result());
    } else if (!stopped.isEmpty()) {
      return "%s led, but the time limit stopped %s too early to tell."
          .formatted(Words.and(first), Words.and(stopped));
    } else if (main != null && !first.contains(main.first().get(0))) {
      return "use " + Words.or(first) + ".";
    }
    return Words.and(first)
        + (first.size() > 1 ? " tied." : main == null ? " was fastest." : " was also fastest.");
  }

  /**
   * Compares the winner with the nearest clearly slower entry, preferably of another mode. With a
   * straggler, it explains only why the recommended mode lost, if it did.
   */
  @Nullable Cause cause(Contest contest) {
    Entry fast = contest.fastest();
    Contest main = race.main;
    if (fast == null || main == null) {
      return null;
    }
    String recommended = main.first().get(0);
    boolean explainsAny =
        contest.equals(main)
            || contest.isExtra()
            || main.first().size() == main.contenders().size();
    return contest.contenders().stream()
        .filter(entry -> !contest.first().contains(entry.label()))
        .filter(entry -> !contest.stoppedEarly().contains(entry))
        .filter(entry -> explainsAny || entry.label().equals(recommended))
        .min(
            Comparator.comparing((Entry entry) -> !entry.label().equals(recommended))
                .thenComparing(entry -> mode(entry).equals(mode(fast))))
        .map(slow -> new Cause(contest.level(), fast, slow, sharedRatio(contest, fast, slow)))
        .orElse(null);
  }

  /** Returns the ratio of two modes' times with the same optimizer on the same workers, or NaN. */
  private double sharedRatio(Contest contest, Entry fast, Entry slow) {
    Map<String, Double> seconds = new HashMap<>();
    race.explained.stream()
        .filter(each -> each.isExtra() && each.workers().equals(contest.workers()))
        .flatMap(each -> each.entries().stream())
        .forEach(entry -> seconds.put(mode(entry), entry.orNever()));
    return mode(fast).equals(mode(slow))
        ? Double.NaN
        : seconds.getOrDefault(mode(slow), Double.NaN)
            / seconds.getOrDefault(mode(fast), Double.NaN);
  }

  private static String mode(Entry entry) {
    return entry.typical().mode();
  }

  /** Adds a sentence for each phase but the main one in which modes reached the level. */
  private static void addPhases(List<String> sentences, Contest contest) {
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
        sentences.add("%s %s %s.".formatted(Words.and(labels), contest.level().words(), when));
      }
    }
  }

  /**
   * Compares model parallelism with the best data-parallel entry, preferably of sync mode.
   *
   * @param told the cause that has already been given, which may not mention it
   */
  private static void addModelParallelism(
      List<String> sentences, Contest contest, @Nullable Cause told) {
    List<Entry> others = new ArrayList<>(contest.contenders());
    others.sort(Comparator.comparing(entry -> !mode(entry).equals("sync")));
    List<Entry> models =
        others.stream().filter(entry -> entry.typical().isModelParallel()).toList();
    others.removeAll(models);
    if (models.isEmpty() || others.isEmpty()) {
      return;
    }
    Entry model = models.get(0);
    Entry other = others.get(0);
    if ((told == null || !told.slow().equals(model)) && !contest.first().contains(model.label())) {
      sentences.add(new Cause(contest, model).text());
    }
    boolean hasLost = other.orNever() < model.orNever();
    if (hasLost && other.usesLbfgs() && model.passesRun() > MORE_PASSES * other.passesRun()) {
      sentences.add(
          other.isIn(Phase.WARM_START)
              ? "It also lacks the warm start, which needs whole rows."
              : "Its L-BFGS also lacks the warm start and Hessian estimate, which need whole rows.");
    }
    if (hasLost && model.bytesPerPass() > other.bytesPerPass() && other.bytesPerPass() > 0) {
      sentences.add("It suits wide data, not tall data.");
    }
  }
}
