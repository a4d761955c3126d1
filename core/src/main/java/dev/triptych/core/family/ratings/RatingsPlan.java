package dev.triptych.core.family.ratings;

import dev.triptych.core.data.Fence;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.MemoryPlan;
import dev.triptych.core.plan.Method;
import dev.triptych.core.plan.Planner;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.plan.Safeguards;
import dev.triptych.core.training.Decision;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Chooses how {@code ALS} and the command line factorize ratings. */
public final class RatingsPlan {
  /** The default weight decay, in standard deviations of the ratings. */
  public static final double DECAY = 0.07;

  /** Of the ratings; without fewer, the error rises by less than about 0.5%. */
  private static final double NOTICEABLE_SHARE = 0.02;

  /** A weight is held as a float, as a double, and serialized. */
  private static final double BYTES_PER_WEIGHT = 24;

  /** An item's weight on an executor: a float, a double, and serialized. */
  private static final double EXECUTOR_BYTES = 16;

  /** An ID with its index, and serialized. */
  private static final double BYTES_PER_ID = 32;

  /** A way to train. */
  public enum Solver {
    MLLIB,
    /** Alternating least squares with broadcast factors. */
    ALTERNATING,
    /** Stochastic gradients of {@link dev.triptych.core.family.ratings.ItemFactors}. */
    BY_USER,
    /** Stochastic gradients of the factors of users and items. */
    BY_RATING
  }

  private RatingsPlan() {}

  /** Chooses the solver of sync mode, before the ratings are read. */
  public static Choice<Solver> ofSync() {
    return new Choice<>(Solver.ALTERNATING, "exact steps need no tuning");
  }

  /**
   * Chooses it for a fit in which the factors of both sides are broadcast.
   *
   * @param heapBytes the smaller of the driver's and an executor's heap
   */
  public static Choice<Solver> ofSync(long numUsersAndItems, int rank, long heapBytes) {
    double numWeights = (double) numUsersAndItems * rank;
    // Spark collects at most 1 GB by default.
    return BYTES_PER_WEIGHT * numWeights > (double) heapBytes / 2 || numWeights > 1 << 27
        ? Choice.of(Solver.MLLIB, "%,.0f factors are too many to broadcast", numWeights)
        : ofSync();
  }

  /** Chooses the solver of sync mode once the size is known. The driver holds an initial model. */
  public static Choice<Solver> ofSync(
      int numUsers, int numItems, int rank, boolean hasInitialModel, Resources resources) {
    if (!keepsUsers(numUsers, numItems, rank, hasInitialModel, resources).value()) {
      return ofSync((long) numUsers + numItems, rank, smallestHeap(resources));
    }
    double numWeights = (double) numItems * rank;
    double onDriver = BYTES_PER_WEIGHT + (resources.isLocal() ? EXECUTOR_BYTES : 0);
    return onDriver * numWeights > 0.75 * (double) resources.driverHeapBytes()
            || EXECUTOR_BYTES * numWeights > (double) resources.executorHeapBytes() / 2
            || numWeights > 1 << 30
        ? Choice.of(Solver.MLLIB, "%,.0f item factors are too many to broadcast", numWeights)
        : ofSync();
  }

  /** Decides in every mode whether the user factors stay on the executors. */
  public static Choice<Boolean> keepsUsers(
      int numUsers, int numItems, int rank, boolean hasInitialModel, Resources resources) {
    boolean fit =
        ofSync((long) numUsers + numItems, rank, smallestHeap(resources)).value() != Solver.MLLIB
            && (double) Float.BYTES * Math.max(numUsers, numItems) * rank
                < (double) resources.maxResultBytes() / 2;
    return fit || hasInitialModel
        ? new Choice<>(false, "")
        : Choice.of(
            true, "%,d factors are too many to collect", ((long) numUsers + numItems) * rank);
  }

  /** Returns a line of the plan if the user factors stay on the executors. */
  public static List<Decision> userLines(Choice<Boolean> keepsUsers) {
    return keepsUsers.value()
        ? List.of(keepsUsers.line("Users", "solved and kept on the executors"))
        : List.of();
  }

  /** Estimates the memory of alternating least squares. Every mode ends with one of its steps. */
  public static MemoryPlan memory(
      long numRatings,
      int numUsers,
      int numItems,
      int rank,
      boolean keepsUsers,
      Resources resources) {
    double broadcast = (numItems + (keepsUsers ? 0.0 : numUsers)) * rank;
    double ids = BYTES_PER_ID * ((double) numUsers + numItems);
    double onDriver = BYTES_PER_WEIGHT * broadcast;
    double onExecutor = EXECUTOR_BYTES * broadcast;
    // Besides the table, the ratings are cached by user, and either by item or as user factors.
    double rows = MemoryPlan.BYTES_PER_VALUE * (double) numRatings;
    double cache = rows + (keepsUsers ? (double) Float.BYTES * numUsers * rank : rows);
    return MemoryPlan.of(
            onDriver + ids, onExecutor + ids, cache / resources.numExecutors(), resources)
        .atLeast(keepsUsers ? 0 : 2 * onDriver, 2 * (keepsUsers ? onExecutor : onDriver));
  }

  private static long smallestHeap(Resources resources) {
    return Math.min(resources.driverHeapBytes(), resources.executorHeapBytes());
  }

  /**
   * Chooses between the two kinds of gradients, for runs that share their rows. Unless the result
   * is {@link Solver#BY_RATING}, a run of L-BFGS alternates instead.
   *
   * @param setting null, or an explicit one that only the solver of single ratings implements
   * @param saved null unless a checkpoint is resumed
   */
  public static Choice<Solver> ofGradients(
      List<Request> runs, RatingLoss loss, @Nullable String setting, @Nullable SavedRatings saved) {

    if (loss.isImplicit() || loss.isNonnegative()) {
      return byUser(loss);
    } else if (setting != null) {
      return Choice.of(Solver.BY_RATING, "%s refers to single ratings", setting);

    } else if (saved != null && !saved.isByUser()) {
      return new Choice<>(Solver.BY_RATING, Planner.RESUMED);
    }
    return runs.stream().anyMatch(run -> needsSingleRatings(run.method()))
        ? new Choice<>(Solver.BY_RATING, "this algorithm takes plain steps")
        : byUser(loss);
  }

  /** Returns true if an algorithm's steps do not suit the explicit ratings of whole users. */
  public static boolean needsSingleRatings(Method method) {
    return !method.isLbfgs()
        && !method.family().usesServers()
        && !method.family().isAdaptiveGossip();
  }

  /** Returns the usual solver of async and gossip modes. */
  public static Choice<Solver> byUser(RatingLoss loss) {
    if (loss.isNonnegative()) {
      return new Choice<>(Solver.BY_USER, "single ratings cannot keep the factors nonnegative");
    }
    return new Choice<>(
        Solver.BY_USER,
        loss.isImplicit()
            ? "implicit feedback needs all ratings of a user"
            : "user factors then never travel");
  }

  /** Decides, alike for all modes, whether a model of explicit ratings has biases by default. */
  public static Choice<Boolean> biases(Request request, long numRatings) {
    if (request.validationRequest().isPenaltySet()) {
      return new Choice<>(false, "regParam is set, so the model is MLlib's");
    }
    return UserRatings.safeguards(request, numRatings, false).isActive()
        ? new Choice<>(true, "they predict ratings better")
        : new Choice<>(false, "too little training to choose a penalty, so the model is MLlib's");
  }

  /** Returns true if the penalty of these ratings is left to the plan. */
  public static boolean choosesPenalty(RatingLoss loss, Request request, long numRatings) {
    return choosesPenalty(loss, UserRatings.safeguards(request, numRatings, false));
  }

  static boolean choosesPenalty(RatingLoss loss, Safeguards safeguards) {
    return safeguards.isActive()
        && loss.hasBiases()
        && !safeguards.request().validationRequest().isPenaltySet();
  }

  /**
   * Decides whether a gradient method ends with an iteration of alternating least squares. Its
   * items have missed the held-out ratings, but grouping all ratings by item takes a shuffle.
   */
  public static Choice<Boolean> endsOnAllRatings(
      RatingLoss loss, Request request, long numRatings) {
    Choice<Long> heldOut = UserRatings.safeguards(request, numRatings, false).heldOut();
    return new Choice<>(
        RatingPenalty.isSearched(loss)
            && !request.hasExactTrace()
            && !heldOut.reason().equals(Choice.SET)
            && (double) heldOut.value() >= NOTICEABLE_SHARE * (double) numRatings,
        "many were held out");
  }

  /** Returns a line of the plan, unless the kind of model leaves no choice. */
  public static List<Decision> biasLines(Choice<Boolean> biases) {
    return biases.reason().isEmpty()
        ? List.of()
        : List.of(biases.line("Biases", biases.value() ? "of users and items" : "none"));
  }

  /** Returns a line of the plan if an exact iteration ends a gradient method. */
  public static List<Decision> endLines(Choice<Boolean> endsOnAllRatings) {
    return endsOnAllRatings.value()
        ? List.of(endsOnAllRatings.line("Items", "solved exactly at the end, on all ratings"))
        : List.of();
  }

  /** Returns a line of the plan if a fence limits the ratings. */
  public static List<Decision> fenceLines(@Nullable Fence fence) {
    return fence == null
        ? List.of()
        : List.of(
            new Decision(
                "Outliers",
                "ratings outside "
                    + Choice.number(fence.low())
                    + " to "
                    + Choice.number(fence.high())
                    + " are damped",
                "a few values would decide the penalty"));
  }

  /** Returns the number of workers that share the users. */
  public static Choice<Integer> workers(Choice<Integer> workers, int numUsers) {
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
