package dev.triptych.core.family.fm;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.Prefetch;
import dev.triptych.core.kernel.FactorTable;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.optimizer.SmoothedAdaGrad;
import dev.triptych.core.training.BatchPart;
import dev.triptych.core.training.Cores;
import dev.triptych.core.training.FactorCopy;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.TableStep;
import dev.triptych.core.training.WeightTable;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Trains on a mini-batch with a float32 step after each of its rows. Every core has a copy of the
 * features that it uses, and the copies are averaged after some mini-batches. Among P copies a row
 * counts P times, so that their mean moves as far as a single copy on all rows would.
 *
 * <p>The sums of squares keep the unit of a mini-batch's mean gradient, so steps of either kind can
 * continue the same state. Not thread-safe.
 */
final class FusedStep implements TableStep {
  private final FactorizationMachine model;
  private final SmoothedAdaGrad rule;
  private final LocalSteps local;
  private final Cores cores;
  private final Copy[] copies;
  private int numUnmerged;
  private boolean isFinite = true;

  FusedStep(FactorizationMachine model, SmoothedAdaGrad rule, LocalSteps local, Cores cores) {
    this.model = model;
    this.rule = rule;
    this.local = local;
    this.cores = cores;
    this.copies = Stream.generate(Copy::new).limit(local.cores()).toArray(Copy[]::new);
  }

  @Override
  public void take(List<BatchPart> parts, WeightTable table, double stepSize, long update) {
    double root = Math.sqrt(copies.length);
    double scale = root / (rule.epsilon() * parts.stream().mapToInt(BatchPart::numRows).sum());
    double ofCopy = root * rule.unsmoothed().warmedUp(stepSize, update);
    cores.run(
        copies.length,
        k -> {
          if (numUnmerged == 0) {
            copies[k].setIntercept(table);
          }
          parts
              .get(k)
              .forEach(
                  (block, rows, from, to) ->
                      copies[k].train(table, block, rows, from, to, scale, ofCopy));
        });
    if (++numUnmerged == local.fusedSteps()
        || Arrays.stream(copies).anyMatch(copy -> copy.used.isFull())) {
      merge(table);
    }
  }

  @Override
  public boolean endRound(WeightTable table) {
    if (numUnmerged > 0) {
      merge(table);
    }
    return isFinite;
  }

  private void merge(WeightTable table) {
    numUnmerged = 0;
    isFinite &=
        FactorCopy.merge(
            Arrays.stream(copies).map(copy -> copy.used).toArray(FactorCopy[]::new), table, cores);
    if (model.hasIntercept()) {
      int at = model.numFeatureParameters();
      double[] means = {
        mean(copy -> copy.intercept),
        rule.epsilon() * rule.epsilon() * mean(copy -> copy.interceptSum)
      };
      table.weights().write(at, at + 1, means, 0);
      table.sums().write(at, at + 1, means, 1);
      isFinite &= Double.isFinite(means[0]);
    }
  }

  private double mean(ToDoubleFunction<Copy> value) {
    return Arrays.stream(copies).mapToDouble(value).sum() / copies.length;
  }

  /** One core's model. The intercept stays in float64, because labels can be far from 0. */
  private final class Copy {
    // Gradients are in units of the smoothing term, which keeps their squares in a float's range.
    final FactorCopy used =
        new FactorCopy(model.numFeatures(), model.numFactors(), model.hasLinear(), rule.epsilon());
    private final FactorTable table = used.values();
    double intercept;
    double interceptSum;
    // A tile of rows, whose cache misses overlap: where each begins, their features and values.
    private final int[] starts = new int[Prefetch.TILE_ROWS + 1];
    private int[] features = {};
    private float[] values = {};

    void setIntercept(WeightTable source) {
      if (model.hasIntercept()) {
        int at = model.numFeatureParameters();
        double[] read = new double[2];
        source.weights().read(at, at + 1, read, 0);
        source.sums().read(at, at + 1, read, 1);
        intercept = read[0];
        interceptSum = read[1] / (rule.epsilon() * rule.epsilon());
      }
    }

    /** Steps on some rows, whose losses count {@code scale} times. */
    void train(
        WeightTable source,
        ExampleBlock block,
        int[] rows,
        int from,
        int to,
        double scale,
        double stepSize) {
      for (int first = from; first < to; first += Prefetch.TILE_ROWS) {
        int count = Math.min(to - first, Prefetch.TILE_ROWS);
        load(block, rows, first, count);
        used.locate(features, starts[count], source);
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
