package dev.triptych.ml;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.incremental.FeatureRows;
import dev.triptych.core.incremental.Totals;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.Decision;
import dev.triptych.ml.history.TableHeader;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.rdd.Shared;
import java.util.List;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.jspecify.annotations.Nullable;

/**
 * The cached rows of one batch, as vectors, ratings or IDs. Internal; public for the subpackages.
 */
public interface LearnerBatch extends AutoCloseable {
  /** Reads and validates the rows, when called for the first time. */
  DatasetStatistics statistics();

  /** Returns the rows as they were read. */
  JavaRDD<ExampleBlock> blocks();

  /** Returns the key of a column of {@link #blocks}. */
  long keyOf(int column);

  /**
   * Makes the columns of the statistics and of the fit the features that occur and these ones, and
   * returns their keys. Both are ascending.
   */
  long[] keys(long[] required);

  /** Returns the batch's rows and these ones, whose columns are the {@link #keys}. */
  TrainingData assign(Request request, Model model, ExampleBlock replayed);

  /** Returns a summary that does not depend on the order or the partitions of the rows. */
  default String checksum() {
    return BadBatch.checksum(this);
  }

  /** Returns the state of a learner for which this is the first batch. */
  default Totals firstTotals(Model kind) {
    long[] keys = keys(new long[0]);
    return Totals.first(kind, statistics().numFeatures(), keys, statistics().features());
  }

  /**
   * Returns the rows of the folder's versions, with those that a table has of this batch's keys.
   */
  default FeatureRows known(FeatureRows ofVersions) {
    return ofVersions;
  }

  /**
   * What the next version stores.
   *
   * @param table null unless it has the other features
   * @param plan further lines
   */
  record Saved(FeatureRows rows, @Nullable TableHeader table, List<Decision> plan) {}

  /** Writes the trained rows that do not belong in a version, and returns the others. */
  default Saved save(FeatureRows trained, int expireAfter) {
    return new Saved(trained, null, List.of());
  }

  /** Returns an RDD of one block, which is broadcast rather than sent with every task. */
  static JavaRDD<ExampleBlock> distributed(ExampleBlock block, SparkContext spark) {
    Shared<ExampleBlock> shared = new Shared<>(spark, block, (int) block.numStored());
    return JavaSparkContext.fromSparkContext(spark)
        .parallelize(List.of(0), 1)
        .map(one -> shared.get());
  }

  @Override
  void close();
}
