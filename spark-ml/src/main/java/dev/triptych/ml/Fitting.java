package dev.triptych.ml;

import dev.triptych.core.training.Decision;
import dev.triptych.spark.rdd.LocalClasses;
import java.util.function.Supplier;
import org.apache.spark.sql.Dataset;

/**
 * An estimator with an open dataset. Internal; public for the subpackages and the command line.
 *
 * @param rows caches the dataset until this is closed
 * @param solver chooses the solver for the estimator's current params
 */
public record Fitting<M>(Dataset<?> dataset, AutoCloseable rows, Supplier<Solver<M>> solver)
    implements AutoCloseable {
  public Fitting {
    LocalClasses.requireShared(dataset.sparkSession().sparkContext());
  }

  /** Fits, and closes the rows. */
  public M fit() {
    return Solver.with(dataset, rows, open -> solver.get().model().get());
  }

  /** Returns the plan as text, and closes the rows. */
  public String explain() {
    return Solver.with(dataset, rows, open -> Decision.text(solver.get().plan().get()));
  }

  @Override
  public void close() {
    Solver.with(dataset, rows, open -> true);
  }
}
