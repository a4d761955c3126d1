package dev.triptych.report;

import dev.triptych.core.training.Phase;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Explains the place of model parallelism, which the main reason may not mention. */
final class ModelParallelReason {
  /** Smaller ratios of passes can come from rounding or from the seed. */
  private static final double MORE_PASSES = 1.2;

  private ModelParallelReason() {}

  /**
   * Returns sentences that compare it with the best data-parallel entry, preferably of sync mode.
   *
   * @param told the cause that the verdict already gives for this contest
   */
  static List<String> of(RunsFile file, Contest contest, List<Run> runs, @Nullable Cause told) {
    Map<Boolean, List<Cause.Side>> isModelParallel =
        contest.entries().stream()
            .filter(Contest.Entry::contends)
            .map(entry -> Cause.Side.of(entry, runs))
            .sorted(
                Comparator.comparing((Cause.Side side) -> !side.run().mode().equals("sync"))
                    .thenComparingDouble(side -> side.entry().orNever()))
            .collect(Collectors.partitioningBy(side -> Runs.isModelParallel(side.run())));
    List<Cause.Side> models = isModelParallel.getOrDefault(true, List.of());
    List<Cause.Side> others = isModelParallel.getOrDefault(false, List.of());
    if (models.isEmpty() || others.isEmpty()) {
      return List.of();
    }
    Cause.Side model = models.get(0);
    Cause.Side other = others.get(0);
    List<String> sentences = new ArrayList<>();
    boolean isTold = told != null && told.slow().entry().equals(model.entry());
    if (!isTold && !contest.first().contains(model.entry().label())) {
      Cause.Side fastest = Cause.Side.of(Objects.requireNonNull(contest.fastest()), runs);
      sentences.add(new Cause(fastest, model).text());
    }
    double own = bytesPerPass(model.run());
    double theirs = bytesPerPass(other.run());
    if (own > 0 && theirs > 0) {
      sentences.add(
          String.format(
              Locale.ROOT,
              "Model parallelism exchanges scores for rows instead of gradients for features: with %,d rows and %,d features, it sent %s per pass, and %s sent %s.",
              file.data().rows(),
              file.data().features(),
              Words.bytes(own),
              other.entry().label(),
              Words.bytes(theirs)));
    }
    boolean hasLost = other.entry().orNever() < model.entry().orNever();
    if (hasLost && other.usesLbfgs() && model.passes() > MORE_PASSES * other.passes()) {
      sentences.add(
          other.entry().isIn(Phase.WARM_START)
              ? "It also lacks the warm start, which needs whole rows."
              : "Its L-BFGS also lacks the warm start and Hessian estimate, which need whole rows.");
    }
    if (hasLost && own > theirs && theirs > 0) {
      sentences.add("It suits wide data, not tall data.");
    }
    return sentences;
  }

  private static double bytesPerPass(Run run) {
    Point last = run.trace().isEmpty() ? null : run.trace().get(run.trace().size() - 1);
    return last == null || last.bytes() == null || last.epochs() == 0
        ? 0
        : (double) last.bytes() / last.epochs();
  }
}
