package dev.triptych.ml;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureIndex;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.incremental.BatchProblem;
import dev.triptych.core.incremental.BatchProblem.Penalty;
import dev.triptych.core.incremental.BatchSums;
import dev.triptych.core.incremental.FeatureRows;
import dev.triptych.core.incremental.KeptRows;
import dev.triptych.core.incremental.Replay;
import dev.triptych.core.incremental.Totals;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.minimizer.Lbfgs;
import dev.triptych.core.minimizer.Lbfgs.Watcher;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Drives the learner's algorithm with L-BFGS and without Spark, so that a batch is cheap. */
final class LocalLearner {
  final List<String> warnings = new ArrayList<>();
  private final Model kind;
  private final Penalty penalty;
  private final Integer limit;
  private final FeatureRows known = new FeatureRows();
  private final SplittableRandom random = new SplittableRandom(1);
  KeptRows kept = KeptRows.NONE;
  Totals totals;

  /** Estimates the prior if {@code l2} is 0, and keeps the default number of rows for null. */
  LocalLearner(Model kind, double l2, Integer limit) {
    this.kind = kind;
    this.penalty = new Penalty(labels -> new Regularizer(l2, 0), false, null);
    this.limit = limit;
  }

  /** Takes classes as 0 and 1. */
  LocalLearner update(ExampleBlock batch) {
    FeatureStatistics all = new FeatureStatistics(batch.numFeatures());
    all.add(batch);
    FeatureStatistics labels = new FeatureStatistics(1);
    labels.addLabels(batch);
    if (totals == null) {
      long[] keys = LongStream.range(0, batch.numFeatures()).toArray();
      totals = Totals.first(kind, batch.numFeatures(), keys, all);
    }
    Replay replay =
        new Replay(
            kind,
            totals,
            kept,
            new Replay.Source(
                all, labels, above -> List.of(KeptRows.draw(batch, above, random)), j -> j),
            limit,
            Double.POSITIVE_INFINITY,
            random.nextLong());
    int[] columns =
        IntStream.range(0, batch.numFeatures())
            .filter(j -> all.count(j) > 0 || Arrays.binarySearch(replay.required(), j) >= 0)
            .toArray();
    FeatureIndex index = new FeatureIndex(columns);
    BatchProblem problem =
        new BatchProblem(
            kind,
            penalty,
            known,
            new BatchProblem.Batch(
                Arrays.stream(columns).asLongStream().toArray(),
                all.renumbered(index::positionOf, columns.length),
                labels),
            replay,
            1);
    List<ExampleBlock> blocks = blocks(problem, index.renumber(batch));
    BatchSums sums = problem.sums(minimize(problem.objective(), blocks));
    BatchProblem.Update update = problem.finish(sums, sums.of(blocks.iterator()));
    known.putAll(update.rows());
    totals = update.totals();
    kept = update.kept();
    if (update.warning() != null) {
      warnings.add(update.warning());
    }
    return this;
  }

  private List<ExampleBlock> blocks(BatchProblem problem, ExampleBlock batch) {
    List<ExampleBlock> both = List.of(batch, problem.replayedRows());
    FeatureStatistics labels = new FeatureStatistics(1);
    both.forEach(labels::addLabels);
    return both.stream()
        .filter(block -> block.numRows() > 0)
        .map(block -> block.scaleWeights((double) labels.numRows() / labels.weightSum()))
        .map(block -> problem.transform().rows().apply(withSigns(block)))
        .toList();
  }

  private ExampleBlock withSigns(ExampleBlock block) {
    return kind.labelKind() != LabelKind.BINARY
        ? block
        : block.withLabels(
            IntStream.range(0, block.numRows()).mapToDouble(r -> 2 * block.label(r) - 1).toArray());
  }

  private static double[] minimize(Objective objective, List<ExampleBlock> blocks) {
    int numRows = blocks.stream().mapToInt(ExampleBlock::numRows).sum();
    return new Lbfgs(10, 0, null)
        .minimize(
            (weights, gradient) -> {
              Arrays.fill(gradient, 0);
              double loss = 0;
              for (ExampleBlock block : blocks) {
                loss += objective.model().addLossGradient(block, weights, 1.0 / numRows, gradient);
              }
              objective.addSmoothPenaltyGradient(weights, gradient);
              return objective.value(loss, numRows, weights);
            },
            objective.initialWeights(1).toArray(objective.model().numParameters()),
            new StopRule(100, 1e-6),
            Watcher.NOBODY)
        .weights();
  }

  /** Returns the mean loss of some rows. */
  double loss(ExampleBlock rows) {
    long[] keys = known.keys();
    Model model = kind.withNumFeatures(keys.length);
    FeatureIndex index = new FeatureIndex(Arrays.stream(keys).mapToInt(key -> (int) key).toArray());
    return model.lossSum(withSigns(index.restrict(rows)), known.weights(model, keys, totals))
        / rows.numRows();
  }
}
