package dev.triptych.ml;

import org.apache.spark.ml.param.Params;

/**
 * An estimator that can learn from one batch after another.
 *
 * @param <M> MLlib's class of its models
 */
public interface Incremental<M extends org.apache.spark.ml.Model<M>> extends Params {
  /**
   * Returns a learner with the estimator's current params. It continues the model in the folder, if
   * there is one.
   *
   * @param folder on any Hadoop file system
   */
  default IncrementalLearner<M> incremental(String folder) {
    return new IncrementalLearner<>(this, folder);
  }

  /** Internal; public for the subpackages. Throws if the params rule out incremental training. */
  Learnable learnable();
}
