package dev.triptych.sync;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.minimizer.Coordinates;
import dev.triptych.core.minimizer.Evaluation;
import dev.triptych.core.minimizer.Reduction;
import dev.triptych.core.model.Model;
import dev.triptych.core.timeline.Activity;
import dev.triptych.core.training.Progress;
import dev.triptych.sync.algorithm.Algorithm;
import dev.triptych.sync.algorithm.MiniBatches;
import dev.triptych.sync.algorithm.ModelParallelGradient;
import dev.triptych.sync.algorithm.TrainingPlan;
import dev.triptych.sync.algorithm.Workers;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One worker of a model-parallel run. It runs the data-parallel algorithm on its own slice of the
 * weights, and answers each round with that slice's gradient over the examples of the round.
 */
final class ColumnWorker implements Workers {
  private final ColumnPlan plan;
  private final ColumnPlan.Slice slice;
  private final Model model;
  private final BlockSource rows;
  private final ColumnPeers peers;
  private final boolean isFirst;
  private final List<BatchStream> streams = new ArrayList<>();
  private final double[][] buffers = new double[2][];

  ColumnWorker(
      ColumnPlan plan, ColumnPlan.Slice slice, BlockSource rows, ColumnPeers peers, int worker) {
    this.plan = plan;
    this.slice = slice;
    this.model = slice.objective().model();
    this.rows = rows;
    this.peers = peers;
    this.isFirst = worker == 0;
    MiniBatches batches = plan.whole().batches();
    for (int source = 0; batches.batchSize() > 0 && source < batches.shares().length; source++) {
      streams.add(
          new BatchStream(rowsOf(source), batches.batchSize(), batches.run().seed(), source));
    }
  }

  /** Returns the rows that a worker has under data parallelism. */
  private BlockSource rowsOf(int source) {
    long[][] sizes = plan.rowsPerBlock();
    return BlockSource.of(
        sizes[source],
        b -> {
          int first = (int) Arrays.stream(sizes, 0, source).mapToLong(each -> each[b]).sum();
          return rows.block(b)
              .pick(IntStream.range(first, first + (int) sizes[source][b]).toArray());
        });
  }

  /**
   * Trains, and fills in the result's trace and totals. Returns the slice's final weights.
   *
   * @param validation takes the slice at a check, and returns true to stop
   */
  double[] train(TaskResult result, BiPredicate<Progress, double[]> validation) {
    peers.timeline.resume(peers.now());
    peers.timeline.record(Activity.COMPUTING, peers.now());
    Algorithm.Outcome outcome =
        plan.whole()
            .ofSlice(slice.objective(), coordinates())
            .on(this)
            .run(
                slice.start(),
                new ColumnObserver(
                    plan.whole(),
                    this,
                    peers,
                    result.trace,
                    (at, own) -> validation.test(at, withOneIntercept(own.clone()))));
    double[] weights = peers.offClock(() -> withOneIntercept(outcome.weights()));
    result.reason = outcome.reason();
    result.updates = outcome.updates();
    result.seconds = peers.timeline.seconds();
    result.bytes = peers.bytes;
    result.recorders.putAll(peers.timeline.recorders());
    return weights;
  }

  private Coordinates coordinates() {
    Coordinates own = new Coordinates.Weights();
    if (TrainingPlan.isPreconditioned(model, plan.whole().settings())) {
      Iterator<ExampleBlock> blocks =
          IntStream.range(0, rows.rowsPerBlock().length).mapToObj(rows::block).iterator();
      own =
          TrainingPlan.preconditioner(
              slice.objective(), FeatureStatistics.ofWide(blocks, model.numFeatures()));
    }
    return isFirst ? own : new FixedIntercepts(own, model.numFeatureParameters());
  }

  /** Centering leaves a part of the intercepts with each worker. */
  private double[] withOneIntercept(double[] weights) {
    int first = model.numFeatureParameters();
    double[] intercepts = Arrays.copyOfRange(weights, first, weights.length);
    peers.sum(intercepts);
    for (int p = 0; p < intercepts.length; p++) {
      weights[first + p] = isFirst ? intercepts[p] : 0;
    }
    return weights;
  }

  /** A round longer than the weights also asks for the loss, which worker 0 contributes. */
  @Override
  public double[] sum(double[] weights, Round round, Update update) {
    int turn = (int) (peers.batches++ % 2); // The previous result may be the weights.
    double[] sum = buffers[turn] == null ? new double[round.length()] : buffers[turn];
    buffers[turn] = sum;
    Arrays.fill(sum, 0);
    peers.compute(
        round.firstBatch(),
        plan.whole().batches().epochsPerStep(),
        () -> {
          double loss = round.batchSize() == 0 ? pass(weights, sum) : step(round, weights, sum);
          if (sum.length > weights.length) {
            sum[weights.length] = isFirst ? loss * (double) plan.whole().numRows() : 0;
          } else if (!isFirst) {
            Arrays.fill(sum, model.numFeatureParameters(), sum.length, 0);
          }
        });
    update.apply(sum, 0, sum.length);
    return sum;
  }

  private double pass(double[] weights, double @Nullable [] gradient) {
    ModelParallelGradient sum =
        new ModelParallelGradient(model, peers, weights, gradient, plan.maxExamples());
    double scale = 1.0 / (double) plan.whole().numRows();
    rows.forEach(block -> sum.add(block, scale));
    return sum.finish();
  }

  private double step(Round round, double[] weights, double[] gradient) {
    ModelParallelGradient sum =
        new ModelParallelGradient(model, peers, weights, gradient, plan.maxExamples());
    for (int source = 0; source < streams.size(); source++) {
      BatchStream stream = streams.get(source);
      double scale = plan.whole().batches().shares()[source] / (double) stream.batchSize();
      stream.forEach(
          round.firstBatch(),
          (block, picked, from, to) ->
              sum.add(block.pick(Arrays.copyOfRange(picked, from, to)), scale));
    }
    return sum.finish();
  }

  /** Returns the objective of the whole model; all workers must call it together. */
  double objective(double[] weights) {
    double loss = pass(weights, null);
    return peers.total((isFirst ? loss : 0) + slice.objective().penalty(weights));
  }

  @Override
  public Reduction slices() {
    return peers;
  }

  @Override
  public int numParameters(double[] weights) {
    return plan.whole().numParameters();
  }

  /** One worker cannot stop alone; {@link ColumnObserver} sees the objective overflow instead. */
  @Override
  public boolean hasDiverged(double[] weights) {
    return false;
  }

  /** Coordinates in which the parameters from {@code first} on have no gradient. */
  private record FixedIntercepts(Coordinates free, int first) implements Coordinates {
    @Override
    public double[] weights(double[] u) {
      return free.weights(u);
    }

    @Override
    public double[] coordinates(double[] w) {
      return free.coordinates(w);
    }

    @Override
    public double[] l1(double[] ofWeights) {
      return free.l1(ofWeights);
    }

    @Override
    public double firstStep() {
      return free.firstStep();
    }

    @Override
    public Evaluation of(Evaluation objective) {
      Evaluation all = free.of(objective);
      return (u, gradient) -> {
        double value = all.at(u, gradient);
        Arrays.fill(gradient, first, gradient.length, 0);
        return value;
      };
    }
  }
}
