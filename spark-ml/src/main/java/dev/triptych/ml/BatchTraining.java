package dev.triptych.ml;

import dev.triptych.core.incremental.BatchProblem;
import dev.triptych.core.incremental.BatchSums;
import dev.triptych.core.incremental.FeatureRows;
import dev.triptych.core.incremental.Totals;
import dev.triptych.core.model.Model;
import dev.triptych.core.training.Decision;
import dev.triptych.spark.data.TrainingData;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.ml.param.ParamMap;
import org.jspecify.annotations.Nullable;

/** Trains an estimator on one batch, given the state that the earlier ones have left. */
record BatchTraining(ModeParams<?> params, Learnable learnable, double halfLife) {
  /** What the batch has changed, and how it was trained. */
  record Result(BatchProblem.Update update, List<Decision> plan) {}

  /** Takes null as the totals of the first batch. */
  Result train(LearnerBatch batch, Model kind, @Nullable Totals earlier, FeatureRows known) {
    int numFeatures = batch.statistics().numFeatures();
    Totals totals =
        earlier != null
            ? earlier
            : Totals.first(
                kind, numFeatures, batch.keys(new int[0]), batch.statistics().features());
    long[] keys = batch.keys(totals.required(kind));
    DatasetStatistics seen = batch.statistics();
    BatchProblem problem =
        new BatchProblem(
            kind,
            learnable.penalty(),
            totals,
            known,
            new BatchProblem.Batch(keys, seen.features(), seen.labels()),
            halfLife,
            params.getSeed());
    return new ModeTraining(forRows(seen.numRows()), null, () -> null)
        .solver(
            problem.objective(),
            request ->
                batch.assign(request, problem.objective().model()).transformed(problem.transform()),
            null,
            (planned, run) -> {
              BatchSums sums = problem.sums(run.collectedWeights());
              return new Result(
                  problem.finish(sums, total(sums, planned.data())),
                  problem.decisions(planned.plan().decisions(), halfLife));
            })
        .model()
        .get();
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
    return data.summarize(
        sums::of,
        (sum, part) -> {
          Arrays.setAll(sum, k -> sum[k] + part[k]);
          return sum;
        },
        (long) Double.BYTES * sums.length());
  }
}
