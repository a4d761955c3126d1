package dev.triptych.spark.checkpoint;

import static dev.triptych.core.Arguments.check;

import java.io.Serializable;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Where and how often a run is saved.
 *
 * @param directory on any file system that Hadoop knows
 * @param every time between the beginnings of two checkpoints, or null
 * @param everyEpochs epochs between two checkpoints; 0 if time counts
 */
public record Checkpoints(String directory, @Nullable Duration every, double everyEpochs)
    implements Serializable {
  public Checkpoints {
    boolean timed = every != null && !every.isNegative() && !every.isZero();
    check(timed != (everyEpochs > 0), "expected a checkpoint interval in either time or epochs");
  }
}
