package dev.triptych.core.family.fm;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.Prefetch;
import dev.triptych.core.kernel.FactorTable;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.optimizer.SmoothedAdaGrad;
import dev.triptych.core.training.BatchPart;
import dev.triptych.core.training.Cores;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.ModelReplica;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Trains on a mini-batch with a float32 step after each of its rows. Every core has a copy of the
 * model, and the copies are averaged after some mini-batches. Among P copies a row counts P times,
 * so that their mean moves as far as a single copy on all rows would.
 *
 * <p>The sums of squares keep the unit of a mini-batch's mean gradient, so steps of either kind can
 * continue the same state. Not thread-safe.
 */
final class FusedStep implements ModelReplica.Step {
  private final FactorizationMachine model;
  private final SmoothedAdaGrad rule;
  private final LocalSteps local;
  private final Cores cores;
  private final Copy[] copies;
  // The tables hold gradients in units of the smoothing term, which keeps them in a float's range.
  private final double unitOfSums;
  private int numUnmerged;

  FusedStep(FactorizationMachine model, SmoothedAdaGrad rule, LocalSteps local, Cores cores) {
    this.model = model;
    this.rule = rule;
    this.local = local;
    this.cores = cores;
    this.copies = Stream.generate(Copy::new).limit(local.cores()).toArray(Copy[]::new);
    this.unitOfSums = rule.epsilon() * rule.epsilon();
  }

  @Override
  public void take(
      List<BatchPart> parts, double[] weights, double[] sums, double stepSize, long update) {
    double root = Math.sqrt(copies.length);
    double scale = root / (rule.epsilon() * parts.stream().mapToInt(BatchPart::numRows).sum());
    double ofCopy = root * rule.unsmoothed().warmedUp(stepSize, update);
    cores.run(
        copies.length,
        k -> {
          if (numUnmerged == 0) {
            copies[k].set(weights, sums);
          }
          parts
              .get(k)
              .forEach(
                  (block, rows, from, to) -> copies[k].train(block, rows, from, to, scale, ofCopy));
        });
    if (++numUnmerged == local.fusedSteps()) {
      endRound(weights, sums);
    }
  }

  @Override
  public void endRound(double[] weights, double[] sums) {
    if (numUnmerged == 0) {
      return;
    }
    numUnmerged = 0;
    FactorTable[] tables =
        Arrays.stream(copies).map(copy -> copy.table).toArray(FactorTable[]::new);
    cores.runRanges(
        copies.length,
        model.numFeatures(),
        (first, end) -> FactorTable.addChange(tables, first, end, weights, sums, unitOfSums));
    if (model.hasIntercept()) {
      int at = model.numFeatureParameters();
      weights[at] = Arrays.stream(copies).mapToDouble(copy -> copy.intercept).sum() / copies.length;
      sums[at] =
          unitOfSums
              * Arrays.stream(copies).mapToDouble(copy -> copy.interceptSum).sum()
              / copies.length;
    }
  }

  /** One core's model. The intercept stays in float64, because labels can be far from 0. */
  private final class Copy {
    final FactorTable table =
        new FactorTable(model.numFeatures(), model.numFactors(), model.hasLinear());
    double intercept;
    double interceptSum;
    // A tile of rows, whose cache misses overlap: where each begins, their features and values.
    private final int[] starts = new int[Prefetch.TILE_ROWS + 1];
    private int[] features = {};
    private float[] values = {};

    void set(double[] weights, double[] sums) {
      table.set(weights, sums, unitOfSums);
      if (model.hasIntercept()) {
        intercept = weights[model.numFeatureParameters()];
        interceptSum = sums[model.numFeatureParameters()] / unitOfSums;
      }
    }

    /** Steps on some rows, whose losses count {@code scale} times. */
    void train(ExampleBlock block, int[] rows, int from, int to, double scale, double stepSize) {
      for (int first = from; first < to; first += Prefetch.TILE_ROWS) {
        int count = Math.min(to - first, Prefetch.TILE_ROWS);
        load(block, rows, first, count);
        for (int k = 0; k < count; k++) {
          int row = rows[first + k];
          step(starts[k], starts[k + 1], block.label(row), scale * block.weight(row), stepSize);
        }
      }
    }

    private void load(ExampleBlock block, int[] rows, int first, int count) {
      for (int k = 0; k < count; k++) {
        starts[k + 1] = starts[k] + block.rowLength(rows[first + k]);
      }
      if (starts[count] > features.length) {
        features = new int[2 * starts[count]];
        values = new float[features.length];
      }
      block.copyRows(rows, first, first + count, features, values);
    }

    private void step(int from, int to, double label, double weight, double stepSize) {
      double score = model.offset() + intercept + table.score(features, values, from, to);
      double slope = weight * model.loss().derivative(score, label);
      WeightDecay decay = model.weightDecay();
      table.step(
          features,
          values,
          from,
          to,
          (float) slope,
          (float) (weight * decay.ofLinear()),
          (float) (weight * decay.ofFactors()),
          (float) stepSize);
      if (model.hasIntercept()) {
        interceptSum += slope * slope;
        intercept -= stepSize * slope / (Math.sqrt(interceptSum) + 1);
      }
    }
  }
}
