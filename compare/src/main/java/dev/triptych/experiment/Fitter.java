package dev.triptych.experiment;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.experiment.ResultSink.Trained;
import dev.triptych.report.RunsFile.Recipe;
import dev.triptych.spark.ProgressListener;
import java.util.function.Supplier;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/** Makes the fits that a user would run after a comparison, on its cached input. */
interface Fitter {
  /**
   * One way to fit.
   *
   * @param advised the training that its recipe repeats
   * @param timed the same, but on a sample with the replicas that all rows would get
   */
  record Setup(Variant variant, Experiment advised, Experiment timed) {}

  /**
   * A finished fit.
   *
   * @param quality evaluates a warm-up on the held-out rows, in Spark jobs
   */
  record Result(Trained trained, Recipe recipe, Supplier<@Nullable FitQuality> quality) {}

  /** Returns the mode that runs without advice. */
  Mode givenMode();

  /** Returns true if a test set can score the fits, so that they need not hold out rows. */
  boolean hasTestSet();

  /** Returns false if the fits need all loaded rows. */
  default boolean canSample() {
    return true;
  }

  /**
   * Restricts later fits to about this share of the rows, and the warm-ups to a part of those. Runs
   * no Spark job.
   */
  void restrict(double share, double partOfWarmUp);

  /** Caches those rows, unless it has done so. */
  void prepare();

  /** Lays out those rows for runs that share them. The caller closes the result. */
  LoadedProblem sampled();

  /**
   * Returns what throws if a fit of all of the user's rows would be refused, although one of a
   * sample is not; null if that cannot happen.
   */
  default @Nullable Runnable roomCheck(Setup setup, LoadedProblem loaded) {
    return null;
  }

  /** Fits once; the repetition is added to the seed. */
  Result fit(
      Setup setup, int repetition, boolean isWarmUp, ResultSink sink, ProgressListener progress);

  /** Returns a draw between 0 and 1 that is the same for all rows of an integer ID. */
  static Column drawOf(Column id, long seed) {
    return functions
        .pmod(functions.xxhash64(id.cast("long"), functions.lit(seed)), functions.lit(1 << 30))
        .divide(1 << 30);
  }
}
