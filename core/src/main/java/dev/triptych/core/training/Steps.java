package dev.triptych.core.training;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.StepSize;
import java.io.Serializable;

/**
 * How a run steps.
 *
 * @param batchSize examples per worker and mini-batch; 0 for all local examples
 * @param stepSize schedule
 * @param optimizer rule that applies gradients
 * @param local what a worker does for one such step
 * @param pinsRows whether asynchronous workers train only on their own rows, however slow others
 *     are
 */
public record Steps(
    int batchSize, StepSize stepSize, Optimizer optimizer, LocalWork local, boolean pinsRows)
    implements Serializable {

  /** Creates steps on single mini-batches. */
  public Steps(int batchSize, StepSize stepSize, Optimizer optimizer) {
    this(batchSize, stepSize, optimizer, new LocalWork.Gradient(), false);
  }

  /** Returns the same steps with or without work stealing. */
  public Steps withPinnedRows(boolean arePinned) {
    return new Steps(batchSize, stepSize, optimizer, local, arePinned);
  }

  /** Returns the steps on single mini-batches, which replicas take locally. */
  public Steps inner() {
    return local.inner(this);
  }

  /** Returns the task slots that one step can use. */
  public int cores() {
    return local.cores();
  }

  /**
   * @throws InvalidInputException if schedule and optimizer do not go together
   */
  public Steps {
    if (batchSize < 0) {
      throw new IllegalArgumentException("batch must not be negative, got " + batchSize);
    }
    check(optimizer, stepSize.schedule());
  }

  /**
   * Checks whether these go together.
   *
   * @throws InvalidInputException if they do not
   */
  public static void check(Optimizer optimizer, StepSize.Schedule schedule) {
    require(
        !optimizer.ownsWeights() || schedule == StepSize.Schedule.CONSTANT,
        "%s: %s %s needs constant because it adapts its own step size; got %s",
        Setting.SCHEDULE,
        Setting.OPTIMIZER,
        optimizer.name(),
        schedule.optionName());
  }
}
