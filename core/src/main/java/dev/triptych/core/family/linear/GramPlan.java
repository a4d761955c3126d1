package dev.triptych.core.family.linear;

import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.MemoryPlan;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.training.Decision;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * How the Gram matrix of a direct solver fits the heaps. Tasks sum it in bands of columns, one in
 * each pass, which does not change the result. Internal; public for the estimators.
 *
 * @param solverBytes on the driver: the matrix, its copy with the penalty, its factor, and the
 *     combinations that replace collinear features
 */
public record GramPlan(Choice<Integer> numBands, long solverBytes, MemoryPlan memory) {
  /** MLlib's limit for solving the normal equations. */
  private static final int MAX_NORMAL_FEATURES = 4096;

  /** The combinations take up to two triangles. */
  private static final int SOLVER_TRIANGLES = 5;

  /** A task sums a band in a rectangle, packs it, and serializes it twice. */
  private static final int COPIES_PER_TASK = 6;

  /** Of an executor's heap, for the bands of all its tasks. */
  private static final double HEAP_SHARE = 0.25;

  public static GramPlan of(int numFeatures, long cacheBytes, Resources resources) {
    double triangle = Double.BYTES * Math.pow(numFeatures + 1.0, 2) / 2;
    double ofTasks = COPIES_PER_TASK * triangle * resources.slotsPerExecutor();
    int numBands = (int) Math.ceil(ofTasks / (HEAP_SHARE * (double) resources.executorHeapBytes()));
    double ofSolver = SOLVER_TRIANGLES * triangle;
    return new GramPlan(
        new Choice<>(numBands, "whole matrices would not fit the tasks' heap"),
        (long) ofSolver,
        MemoryPlan.of(
            ofSolver,
            ofTasks / numBands,
            (double) cacheBytes / resources.numExecutors(),
            resources));
  }

  /** Returns the lines of a plan, followed by these. */
  public List<Decision> addTo(List<Decision> lines) {
    List<Decision> all = new ArrayList<>(lines);
    if (numBands.value() > 1) {
      all.add(numBands.line("Matrix", "summed in " + numBands.value() + " passes"));
    }
    return memory.addTo(all);
  }

  /**
   * Returns the solver for least squares if they are solved directly, or null.
   *
   * @param isDefault whether the params ask for neither another mode nor another algorithm
   * @param numFeatures may read a row
   */
  public static @Nullable Decision solver(
      boolean isDefault, boolean isReweighted, IntSupplier numFeatures) {
    return isDefault && numFeatures.getAsInt() <= MAX_NORMAL_FEATURES
        ? new Decision(
            "Solver",
            isReweighted ? "reweighted least squares" : "normal equations",
            Choice.text("standard errors, up to %d features", MAX_NORMAL_FEATURES))
        : null;
  }
}
