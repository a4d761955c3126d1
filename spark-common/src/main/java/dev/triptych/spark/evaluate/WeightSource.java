package dev.triptych.spark.evaluate;

import java.io.Serializable;

/** Weights that may be too many for one array, such as those on parameter servers. */
@FunctionalInterface
public interface WeightSource extends Serializable {
  /** Returns the weights of ascending parameter numbers; also called in tasks. */
  double[] read(int[] parameters) throws InterruptedException;
}
