package dev.triptych.ml.training;

import java.util.function.Consumer;

/**
 * What to do about a run that has not converged when its budget ends.
 *
 * @param mayRefine whether L-BFGS may continue it; false if the user set the budget
 * @param stop when training has converged
 * @param budgetOption the option or param that allows a longer run, for the warning
 * @param stepOptions the options or params that set optimizer and step size, for the warning
 * @param warnings receives the warning
 */
public record ConvergencePolicy(
    boolean mayRefine,
    Stopping stop,
    String budgetOption,
    String stepOptions,
    Consumer<String> warnings) {

  /** The key in a run's settings that says how L-BFGS continued it; absent if it did not. */
  public static final String REFINEMENT = "refinement";

  /** For larger models L-BFGS costs more than sparse training, so only the trace is examined. */
  public static final int MAX_PROBED_PARAMETERS = 1 << 19;

  /** The key of a run's settings that has its final result on the validation rows. */
  public static final String VALIDATION = "validation";
}
