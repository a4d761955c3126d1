package dev.triptych.experiment;

import dev.triptych.core.training.TrainingRun;
import dev.triptych.datasets.Fetch;
import dev.triptych.spark.ProgressListener;

/** Receives the progress of an experiment, possibly on several threads. */
public interface Progress {
  /** One run, or another step that passes over the data. */
  interface Step extends ProgressListener, AutoCloseable {
    /** Receives the result of a timed run. */
    void end(TrainingRun run);

    /** Returns this step, which then also shows the fits of the calling thread. */
    default Step inThisThread() {
      return this;
    }

    @Override
    void close();
  }

  /** Starts a step; {@code isTimed} is false for preparation. */
  Step begin(String title, boolean isTimed);

  /** Reports a milestone in one line. */
  void announce(String line);

  /** Returns a catalog dataset's file, downloading it if necessary. */
  Fetch.Fetched fetch(dev.triptych.datasets.Catalogue.Dataset dataset, String split);
}
