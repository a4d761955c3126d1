package dev.triptych.core.training;

import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.metrics.Validation;
import dev.triptych.core.training.EarlyStopping.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The validation results of a fit across its phases. It chooses the best weights, and tells the
 * {@link RunMonitor} when more training would not help. Thread-safe.
 */
public class ValidationHistory {
  private static final Logger LOG = LoggerFactory.getLogger(ValidationHistory.class);
  private static final long EARLIER_PHASE = -1;

  private final double plateauLoss;
  private final double minLoss;
  private final List<Check> checks = new ArrayList<>();
  private Phase phase = Phase.MAIN;
  private double patience;
  private double bestLoss = Double.POSITIVE_INFINITY;
  private long bestUpdates = EARLIER_PHASE;
  private double @Nullable [] bestWeights;
  private boolean keepsLatest;
  private @Nullable QualityTarget target;
  private boolean hasReachedTarget;
  private volatile double latestLoss = Double.NaN;

  /** What a checkpoint holds; the checks and {@code bestUpdates} are those of the phase. */
  @SuppressWarnings("ArrayRecordComponent")
  public record State(
      Phase phase, List<Check> checks, double bestLoss, long bestUpdates, double[] bestWeights) {}

  /**
   * Creates the history of a main run.
   *
   * @param patience in epochs
   * @param plateauLoss the run is more patient until it has beaten this loss; may be infinite
   * @param minLoss see {@link EarlyStopping#isOver}
   */
  public ValidationHistory(double patience, double plateauLoss, double minLoss) {
    this.patience = patience;
    this.plateauLoss = plateauLoss;
    this.minLoss = minLoss;
  }

  /** Makes the latest weights count as the best ones. */
  protected synchronized void keepLatest() {
    keepsLatest = true;
  }

  /** Ends the fit with the first weights that reach a target, if there is one. */
  public synchronized void stopAt(@Nullable QualityTarget quality) {
    target = quality;
  }

  public synchronized boolean hasReachedTarget() {
    return hasReachedTarget;
  }

  /** Returns false if there is no target. */
  public synchronized boolean meetsTarget(Validation result) {
    return target != null && target.isReached(result);
  }

  /** Begins a phase whose updates count from zero. The best weights so far stay in the race. */
  public synchronized void begin(Phase next, double nextPatience) {
    phase = next;
    patience = nextPatience;
    checks.clear();
    bestUpdates = EARLIER_PHASE;
  }

  /** Forgets the checks of a run that starts again, and the best weights if only it had them. */
  public synchronized void restart() {
    begin(phase, patience);
    if (bestWeights == null) {
      bestLoss = Double.POSITIVE_INFINITY;
      hasReachedTarget = false;
    }
  }

  /**
   * Records a result, and returns true if the run should stop. A restarted run repeats updates.
   *
   * @param weights copied if they are the best; null if their owner keeps those of {@link
   *     #bestUpdates}
   */
  public boolean check(Progress at, Validation result, double @Nullable [] weights) {
    return check(at, result, weights, double[]::clone);
  }

  /** The same with a function that returns weights which will not change. */
  protected synchronized boolean check(
      Progress at, Validation result, double @Nullable [] weights, UnaryOperator<double[]> keep) {
    LOG.debug("validation loss {} after {} updates", result.loss(), at.updates());
    checks.removeIf(check -> check.at().updates() >= at.updates());
    checks.add(new Check(at, result));
    latestLoss = result.loss();
    if (!hasReachedTarget) {
      hasReachedTarget = meetsTarget(result);
      if (result.loss() <= bestLoss || keepsLatest || hasReachedTarget) {
        bestLoss = result.loss();
        bestUpdates = at.updates();
        bestWeights = weights == null ? bestWeights : keep.apply(weights);
      }
    }
    return isOver();
  }

  /** Returns true at the target, or if the loss of this phase has stopped improving. */
  public synchronized boolean isOver() {
    double wait =
        Double.isInfinite(plateauLoss)
            ? patience
            : EarlyStopping.patience(patience, bestLoss, plateauLoss);
    return hasReachedTarget || EarlyStopping.isOver(checks, wait, minLoss);
  }

  /** Returns the result after this many updates of the current phase, or null. */
  public synchronized @Nullable Validation resultAt(long updates) {
    return checks.stream()
        .filter(check -> check.at().updates() == updates)
        .map(Check::result)
        .findFirst()
        .orElse(null);
  }

  /** Returns NaN before the first check. Does not wait for a running one. */
  public double latestLoss() {
    return latestLoss;
  }

  public synchronized double bestLoss() {
    return bestLoss;
  }

  /**
   * Takes over weights from outside the run if their loss is the lowest, and says whether it is.
   */
  public synchronized boolean offer(double[] weights, double loss) {
    boolean isLower = loss < bestLoss;
    if (isLower) {
      prefer(weights, loss);
    }
    return isLower;
  }

  /** Takes over weights from outside the run, whatever their loss. */
  public synchronized void prefer(double[] weights, double loss) {
    bestLoss = loss;
    bestWeights = weights;
    bestUpdates = EARLIER_PHASE;
  }

  /** Takes over the best weights from a trainer that has kept them itself. */
  public synchronized void adopt(double @Nullable [] weights) {
    bestWeights = weights;
  }

  /** Returns a negative number unless the current phase found the best weights. */
  public synchronized long bestUpdates() {
    return bestUpdates;
  }

  /** Returns null before the first check, and while the trainer keeps them. */
  public synchronized double @Nullable [] bestWeights() {
    return bestWeights;
  }

  /** Returns null without {@link #bestWeights}. */
  protected synchronized @Nullable State state() {
    return bestWeights == null
        ? null
        : new State(phase, List.copyOf(checks), bestLoss, bestUpdates, bestWeights);
  }

  /**
   * Continues from saved checks. Those of other validation rows leave only their best weights.
   *
   * @param loss of the saved weights on today's rows
   */
  protected synchronized void restore(State saved, double loss) {
    bestWeights = saved.bestWeights();
    bestLoss = loss;
    if (saved.phase() == phase && Math.abs(loss - saved.bestLoss()) <= 1e-9 * Math.abs(loss)) {
      checks.addAll(saved.checks());
      bestUpdates = saved.bestUpdates();
    }
  }
}
