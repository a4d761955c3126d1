package dev.triptych.sync;

import dev.triptych.core.data.FeatureMoments;
import dev.triptych.core.minimizer.Coordinates;
import dev.triptych.core.minimizer.Evaluation;
import dev.triptych.core.minimizer.Reduction;
import dev.triptych.core.model.Model;
import dev.triptych.core.timeline.Activity;
import dev.triptych.core.training.Progress;
import java.util.Arrays;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A worker that runs the whole algorithm on its own slice of the weights, and answers each round
 * with that slice's gradient over the examples of all workers. Worker 0 has the intercepts.
 */
abstract class SliceWorker implements Workers {
  final Model model;
  final ColumnPeers peers;
  private final TrainingPlan whole;
  private final ColumnPlan.Slice slice;
  private final boolean isFirst;
  private final double[][] buffers = new double[2][];

  SliceWorker(TrainingPlan whole, ColumnPlan.Slice slice, ColumnPeers peers, int worker) {
    this.whole = whole;
    this.slice = slice;
    this.model = slice.objective().model();
    this.peers = peers;
    this.isFirst = worker == 0;
  }

  /** Returns the moments of the slice's features, or null to use no preconditioner. */
  abstract @Nullable FeatureMoments moments();

  /** Returns the mean loss of all rows, and adds the slice's gradient unless that is null. */
  abstract double pass(double[] weights, double @Nullable [] gradient);

  /** The same for the rows of a round. */
  double addGradient(Round round, double[] weights, double[] gradient) {
    return pass(weights, gradient);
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
        whole
            .ofSlice(slice.objective(), coordinates())
            .on(this)
            .run(
                slice.start(),
                new ColumnObserver(
                    whole,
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
    FeatureMoments moments = moments();
    Coordinates own =
        moments == null
            ? new Coordinates.Weights()
            : whole.preconditioner(slice.objective(), moments);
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
        whole.batches().epochsPerStep(),
        () -> {
          double loss = addGradient(round, weights, sum);
          if (sum.length > weights.length) {
            sum[weights.length] = isFirst ? loss * (double) whole.numRows() : 0;
          } else if (!isFirst) {
            Arrays.fill(sum, model.numFeatureParameters(), sum.length, 0);
          }
        });
    update.apply(sum, 0, sum.length);
    return sum;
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
    return whole.numParameters();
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
