package dev.triptych.ml;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.Request;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.rdd.Shared;
import java.util.List;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;

/** The cached rows of one batch, as vectors or as ratings. Internal; public for the subpackages. */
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
