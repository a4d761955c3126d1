package dev.triptych.core.plan;

import dev.triptych.core.training.Decision;
import org.jspecify.annotations.Nullable;

/** Chooses how the {@code ALS} estimator factorizes its ratings. */
public final class RatingsPlan {
  /** A weight is held as a float, as a double, and serialized. */
  private static final double BYTES_PER_WEIGHT = 24;

  /** A way to train. */
  public enum Solver {
    MLLIB,
    /** Alternating least squares with broadcast factors. */
    ALTERNATING,
    /** Stochastic gradients of {@link dev.triptych.core.model.ItemFactors}. */
    BY_USER,
    /** Stochastic gradients of the factors of users and items. */
    BY_RATING
  }

  private RatingsPlan() {}

  /** Chooses the solver of sync mode, before the ratings are read. */
  public static Choice<Solver> ofSync(boolean isNonnegative) {
    return isNonnegative
        ? new Choice<>(Solver.MLLIB, "nonnegative factors")
        : new Choice<>(Solver.ALTERNATING, "exact steps need no tuning");
  }

  /**
   * Chooses it again, once their size is known.
   *
   * @param heapBytes the smaller of the driver's and an executor's heap
   */
  public static Choice<Solver> ofSync(long numUsersAndItems, int rank, long heapBytes) {
    double numWeights = (double) numUsersAndItems * rank;
    // Spark collects at most 1 GB by default.
    return BYTES_PER_WEIGHT * numWeights > (double) heapBytes / 2 || numWeights > 1 << 27
        ? Choice.of(Solver.MLLIB, "%,.0f factors are too many to broadcast", numWeights)
        : ofSync(false);
  }

  /**
   * Chooses the solver of async and gossip modes.
   *
   * @param resumesByRating whether the fit resumes a checkpoint that has user factors
   */
  public static Choice<Solver> ofStochastic(
      Request request, boolean isImplicit, boolean resumesByRating) {
    Method.Family family = request.method().family();
    if (isImplicit) {
      return new Choice<>(Solver.BY_USER, "implicit feedback needs all ratings of a user");
    } else if (resumesByRating) {
      return new Choice<>(Solver.BY_RATING, Planner.RESUMED);
    } else if (!request.steps().equals(Request.StepSettings.NONE)) {
      return new Choice<>(Solver.BY_RATING, "explicit steps refer to single ratings");
    }
    return family.usesServers() || family.isAdaptiveGossip()
        ? new Choice<>(Solver.BY_USER, "user factors then never travel")
        : new Choice<>(Solver.BY_RATING, "this algorithm takes plain steps");
  }

  /** Returns the number of workers that share the users. */
  public static Choice<Integer> workers(
      @Nullable Choice<Integer> asked, int numSlots, int numUsers) {
    Choice<Integer> workers = asked != null ? asked : new Choice<>(numSlots, "one per task slot");
    return workers.value() > numUsers ? new Choice<>(numUsers, "one per user") : workers;
  }

  /** Returns the first line of the plan. */
  public static Decision line(Choice<Solver> solver) {
    return solver.line(
        "Solver",
        switch (solver.value()) {
          case MLLIB -> "MLlib";
          case ALTERNATING -> "alternating least squares";
          case BY_USER -> "gradients of the item factors, with each user's factors solved exactly";
          case BY_RATING -> "gradients of single ratings";
        });
  }
}
