package dev.triptych.async.train;

import java.util.List;

/** The other workers used up a run's epochs while some were lost. */
final class MissedRowsException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  MissedRowsException(List<Integer> workers) {
    super(
        "workers %s were absent for most of the run, so the model would neglect their rows"
            .formatted(workers));
  }
}
