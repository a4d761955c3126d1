package dev.triptych.report;

import dev.triptych.report.RunsFile.Run;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * Explains why one mode took longer than another. Time is passes times seconds per pass, and a pass
 * consists of computing, communication and waiting. A cost that both modes share explains nothing.
 */
final class Cause {
  private record Cost(String name, ToDoubleFunction<Contest.Spent> seconds) {}

  private Cause() {}

  /** Returns a clause about the slower mode, or an empty string if the runs do not show a cause. */
  static String of(Contest.Entry fast, Run fastRun, Contest.Entry slow, Run slowRun) {
    if (fast.passes() == null || slow.passes() == null || fast.passes() * slow.passes() <= 0) {
      return "";
    }
    double fastPasses = fast.passes();
    double slowPasses = slow.passes();
    double fastPass = fast.orNever() / fastPasses;
    double slowPass = slow.orNever() / slowPasses;
    if (slowPasses / fastPasses >= slowPass / fastPass) {
      return "it needed %s of %s versus %s of %s%s"
          .formatted(
              Words.passes(slowPasses),
              Words.seconds(slowPass),
              Words.significant(fastPasses, 2),
              Words.seconds(fastPass),
              optimizers(fastRun, slowRun));
    }
    String pass =
        "a pass took %s versus %s".formatted(Words.seconds(slowPass), Words.seconds(fastPass));
    if (fast.spent().all() <= 0 || slow.spent().all() <= 0) {
      return pass;
    }
    ToDoubleFunction<Cost> ofFast = cost -> cost.seconds.applyAsDouble(fast.spent()) / fastPasses;
    ToDoubleFunction<Cost> ofSlow = cost -> cost.seconds.applyAsDouble(slow.spent()) / slowPasses;
    Cost largest =
        Collections.max(
            costs(slowRun),
            Comparator.comparingDouble(
                cost -> ofSlow.applyAsDouble(cost) - ofFast.applyAsDouble(cost)));
    return "%s, mainly because of %s (%s versus %s)"
        .formatted(
            pass,
            largest.name,
            Words.seconds(ofSlow.applyAsDouble(largest)),
            Words.seconds(ofFast.applyAsDouble(largest)));
  }

  private static List<Cost> costs(Run run) {
    // The timeline of a Spark job does not separate scheduling from transfers.
    boolean usesJobs = "tree".equals(run.settings().get("aggregation"));
    return List.of(
        new Cost("computing", Contest.Spent::computing),
        new Cost(
            usesJobs ? "task scheduling and communication" : "communication",
            Contest.Spent::communicating),
        new Cost(
            run.algorithm().equals("asp")
                ? "waiting for the server"
                : "waiting for the slowest worker",
            Contest.Spent::waiting));
  }

  private static String optimizers(Run one, Run other) {
    return isLbfgs(one) == isLbfgs(other)
        ? ""
        : ". Only sync used L-BFGS; to compare architectures alone, add --sync-algorithm sgd --optimizer adagrad";
  }

  private static boolean isLbfgs(Run run) {
    return "lbfgs".equals(run.settings().get("sync-algorithm"));
  }
}
