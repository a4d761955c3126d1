package dev.triptych.ml.tuning;

import dev.triptych.spark.read.InternalRows;
import java.util.Set;
import org.apache.spark.NarrowDependency;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.rdd.RDD;

/** The factors that {@code ALS} leaves cached until the driver garbage-collects its model. */
final class CachedFactors {
  /** MLlib's names of these RDDs, and Triptych's. */
  private static final Set<String> NAMES = Set.of("userFactors", "itemFactors", "user factors");

  private CachedFactors() {}

  /** The model stays usable, but has to recompute its factors. */
  static void release(ALSModel model) {
    if (!model.userFactors().sparkSession().sparkContext().isStopped()) {
      release(InternalRows.of(model.userFactors()).rdd());
      release(InternalRows.of(model.itemFactors()).rdd());
    }
  }

  private static void release(RDD<?> rdd) {
    if (rdd.name() != null && NAMES.contains(rdd.name())) {
      rdd.unpersist(false);
    } else if (rdd.dependencies().size() == 1
        && rdd.dependencies().head() instanceof NarrowDependency<?> parent) {
      release(parent.rdd());
    }
  }
}
