package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.core.incremental.BatchProblem;
import dev.triptych.core.incremental.BatchSums;
import dev.triptych.core.incremental.FeatureRows;
import dev.triptych.core.incremental.IncrementalPlan;
import dev.triptych.core.incremental.Inheritance;
import dev.triptych.core.incremental.KeptRows;
import dev.triptych.core.incremental.Replay;
import dev.triptych.core.incremental.Totals;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Prior;
import dev.triptych.core.training.Decision;
import dev.triptych.ml.Incremental.Learnable;
import dev.triptych.ml.history.Version;
import dev.triptych.ml.training.TrainingProblem;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.rdd.ExecutorValue;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.ml.param.ParamMap;
import org.jspecify.annotations.Nullable;

/**
 * Trains an estimator on one batch, given the state that the earlier ones have left.
 *
 * @param keptRows the most rows to keep; null leaves it to the planner
 */
record BatchTraining(
    ModeParams<?> params, Learnable learnable, double halfLife, @Nullable Integer keptRows) {
  /** What the batch has changed, and how it was trained. */
  record Result(BatchProblem.Update update, List<Decision> plan) {}

  /**
   * Takes null as the latest version before the first batch.
   *
   * @param position varies the seed from batch to batch
   */
  Result train(
      LearnerBatch batch,
      Model kind,
      @Nullable Version latest,
      long position,
      FeatureRows known,
      KeptRows kept) {
    batch.keys(new long[0]); // The statistics then cover the features that occur.
    DatasetStatistics seen = batch.statistics();
    Totals totals = latest != null ? latest.totals() : batch.firstTotals(kind);
    InitialState initial = learnable.initial();
    if (latest != null || initial == null) {
      return train(batch, kind, totals, position, known, kept);
    }
    Inheritance start = initial.weights().apply(kind);
    require(
        start.numFeatures() == seen.numFeatures(),
        "expected vectors of size %d as in the initial model, got %d",
        start.numFeatures(),
        seen.numFeatures());
    FeatureRows all = start.rows(kind, totals);
    Result result = train(batch, kind, totals, position, all, kept);
    all.putAll(result.update.rows());
    return new Result(
        result.update.withRows(all), ListUtils.union(result.plan, List.of(start.decision())));
  }

  private Result train(
      LearnerBatch batch,
      Model kind,
      Totals totals,
      long position,
      FeatureRows known,
      KeptRows kept) {
    DatasetStatistics seen = batch.statistics();
    SplittableRandom random =
        new SplittableRandom(IndexPermutation.mix(params.getSeed()) + position);
    long seed = random.nextLong();
    Replay.Source source =
        new Replay.Source(
            seen.features(), seen.labels(), above -> draw(batch, above, seed), batch::keyOf);
    Replay replay = new Replay(kind, totals, kept, source, keptRows, halfLife, random.nextLong());
    long[] keys = batch.keys(replay.required());
    BatchProblem problem =
        new BatchProblem(
            kind,
            learnable.penalty(),
            known,
            new BatchProblem.Batch(keys, batch.statistics().features(), seen.labels()),
            replay,
            params.getSeed());
    ModeTraining training =
        new ModeTraining(forRows(seen.numRows() + problem.replayedRows().numRows()));
    IncrementalPlan.checkBatch(problem.objective().model().numParameters());
    Prior prior = problem.objective().prior();
    if (prior == null) {
      return train(training, batch, problem, problem.objective());
    }
    try (ExecutorValue<Prior> shared =
        new ExecutorValue<>(batch.blocks().context(), prior, prior.center().length)) {
      return train(training, batch, problem, problem.objective().withPriorFrom(shared::get));
    }
  }

  private static Result train(
      ModeTraining training, LearnerBatch batch, BatchProblem problem, Objective objective) {
    Model model = objective.model();
    return training
        .solver(
            new TrainingProblem(
                objective,
                request ->
                    batch
                        .assign(request, model, problem.replayedRows())
                        .transformed(problem.transform()),
                null,
                () -> null,
                training.validationRequest(model, null),
                List.of(),
                false,
                null),
            (planned, run) -> {
              BatchSums sums = problem.sums(run.collectedWeights());
              return new Result(
                  problem.finish(sums, total(sums, planned.data())),
                  problem.decisions(planned.plan().decisions()));
            })
        .model()
        .get();
  }

  private static List<ExampleBlock> draw(LearnerBatch batch, double threshold, long seed) {
    return batch
        .blocks()
        .mapPartitionsWithIndex(
            (partition, blocks) -> {
              SplittableRandom random = new SplittableRandom(seed + partition);
              return IteratorUtils.transformedIterator(
                  blocks, block -> KeptRows.draw(block, threshold, random));
            },
            false)
        .filter(block -> block.numRows() > 0)
        .collect();
  }

  /** A stream's batch may have fewer rows than there are workers. */
  private ModeParams<?> forRows(long numRows) {
    ModeParams<?> own = (ModeParams<?>) params.copy(ParamMap.empty());
    if (own.isDefined(own.numWorkers()) && own.getNumWorkers() > numRows) {
      own.setNumWorkers((int) numRows);
    }
    return own;
  }

  private static double[] total(BatchSums sums, TrainingData data) {
    try (ExecutorValue<BatchSums> shared =
        new ExecutorValue<>(data.blocks().context(), sums, sums.length())) {
      return data.summarize(
          blocks -> shared.get().of(blocks),
          (sum, part) -> {
            Arrays.setAll(sum, k -> sum[k] + part[k]);
            return sum;
          },
          (long) Double.BYTES * sums.length());
    }
  }
}
