package dev.triptych.core.training;

import dev.triptych.core.data.ExampleBlock;
import java.util.List;

/**
 * A mini-batch gradient with passes over all weights, which the cores of a {@link ModelReplica}
 * share. Calls for different parts or features may be concurrent.
 */
public interface SharedGradient {
  /** Begins a mini-batch. The caller must run the returned stages in order. */
  List<List<Runnable>> begin(double[] weights);

  /** Adds the gradient of some rows, but only for the features that they store. */
  void addObserved(
      int part,
      ExampleBlock block,
      int[] rows,
      int from,
      int to,
      double[] weights,
      double scale,
      double[] gradient);

  /** Returns the rest of the gradient, once all parts have been added. */
  AllPairs allPairs(double scale);

  /** The term of all pairs of a row and a feature. A feature's depends only on its own weights. */
  interface AllPairs {
    /** Adds it for the parameters from..to, which are those of whole features. */
    void add(double[] weights, int from, int to, double[] gradient);
  }
}
