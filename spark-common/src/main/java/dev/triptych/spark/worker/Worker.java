package dev.triptych.spark.worker;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.core.data.FeatureIndex;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.data.WorkerRows;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One logical worker inside a Spark task.
 *
 * @param index 0-based, below {@code numWorkers}
 * @param numWorkers N
 * @param attempt 0 for the first attempt of the Spark task that hosts it, larger for each retry of
 *     the task or its stage
 * @param rows its examples
 * @param compact the features behind the columns of {@code rows} and their frequencies, or null if
 *     column j is feature j
 * @param heldOut its share of the validation rows, if the workers evaluate those
 */
public record Worker(
    int index,
    int numWorkers,
    int attempt,
    WorkerRows rows,
    @Nullable CompactBlock compact,
    Iterable<ExampleBlock> heldOut) {

  /** Creates a worker without validation rows. */
  public Worker(
      int index, int numWorkers, int attempt, WorkerRows rows, @Nullable CompactBlock compact) {
    this(index, numWorkers, attempt, rows, compact, List.of());
  }

  /** Creates a worker whose examples are in memory. */
  public Worker(
      int index, int numWorkers, int attempt, ExampleBlock block, @Nullable CompactBlock compact) {
    this(index, numWorkers, attempt, WorkerRows.of(block), compact);
  }

  /** Returns this worker with its rows renumbered to the features that they store. */
  public Worker over(CompactBlock columns) {
    return new Worker(
        index,
        numWorkers,
        attempt,
        rows.map(new FeatureIndex(columns.features())::renumber),
        columns);
  }

  /** Returns this worker, whose rows have only the columns of some features. */
  Worker withFeatures(int[] features) {
    CompactBlock columns =
        CompactBlock.of(ExampleBlock.empty(0), features, new FeatureFrequency(0, new long[0]));
    return new Worker(index, numWorkers, attempt, rows, columns);
  }

  Worker withHeldOut(Iterable<ExampleBlock> blocks) {
    return new Worker(index, numWorkers, attempt, rows, compact, blocks);
  }

  /** Returns the worker's mini-batches in a run. */
  public BatchStream batches(RunSettings run) {
    return rows.batches(run.batchSize(), run.seed(), index);
  }
}
