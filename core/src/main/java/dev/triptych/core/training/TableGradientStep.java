package dev.triptych.core.training;

import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Optimizer.Derivatives;
import dev.triptych.core.optimizer.Optimizer.Slice;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * One update of a {@link WeightTable} for each mini-batch. Each core computes the gradient of a
 * part of it in float64. It then merges all parts' gradients for its ranges of the features, and
 * updates those a tile at a time. Not thread-safe.
 */
final class TableGradientStep implements TableStep {
  /** Frequent features lie close together, so each core gets ranges from all over the model. */
  private static final int RANGES_PER_CORE = 32;

  /** In weights. A tile's four arrays fit a core's first cache. */
  private static final int TILE_LENGTH = 512;

  private final Model model;
  private final Optimizer optimizer;
  private final Cores cores;
  private final CompactGradient[] parts;
  private final Tile[] tiles;
  private final double[] sharedGradient;

  TableGradientStep(Objective objective, LocalSteps local, Cores cores) {
    this.model = objective.model();
    this.optimizer = local.steps().optimizer();
    this.cores = cores;
    this.parts =
        Stream.generate(() -> new CompactGradient(objective))
            .limit(local.cores())
            .toArray(CompactGradient[]::new);
    this.tiles = Stream.generate(Tile::new).limit(local.cores()).toArray(Tile[]::new);
    this.sharedGradient = new double[model.numParameters() - model.numFeatureParameters()];
  }

  @Override
  public boolean endRound(WeightTable table) {
    return Arrays.stream(tiles).allMatch(tile -> tile.isFinite)
        && DivergenceRule.isFinite(table.shared(sharedGradient).weights());
  }

  @Override
  public void take(List<BatchPart> rows, WeightTable table, double stepSize, long update) {
    double scale = 1.0 / rows.stream().mapToInt(BatchPart::numRows).sum();
    cores.run(parts.length, part -> parts[part].compute(rows.get(part), table::gather, scale));
    cores.run(parts.length, core -> update(core, table, stepSize, update));
  }

  private void update(int core, WeightTable table, double stepSize, long update) {
    int numRanges = RANGES_PER_CORE * parts.length;
    for (int turn = 0; turn < RANGES_PER_CORE; turn++) {
      int range = turn * parts.length + (core + turn) % parts.length;
      tiles[core].update(
          startOf(range, numRanges), startOf(range + 1, numRanges), table, stepSize, update);
    }
    int from = (int) ((long) sharedGradient.length * core / parts.length);
    int to = (int) ((long) sharedGradient.length * (core + 1) / parts.length);
    Arrays.fill(sharedGradient, from, to, 0);
    for (CompactGradient part : parts) {
      part.addShared(from, to, sharedGradient, from);
    }
    apply(table.shared(sharedGradient), sharedGradient, from, to, stepSize, update);
  }

  private int startOf(int range, int numRanges) {
    if (range == 0 || range == numRanges) {
      return range == 0 ? 0 : model.numFeatures();
    }
    return parts[0].quantile((double) range / numRanges);
  }

  /** Trainers average across rounds, so the slice's own average is the gradient's array. */
  private void apply(
      Slice slice, double[] gradient, int from, int to, double stepSize, long update) {
    optimizer.apply(slice, new Derivatives(null, gradient, from, to, 0), stepSize, update);
  }

  /** One core's scratch space for the features that it updates next. */
  private final class Tile {
    private final int width = model.parametersPerFeature();
    private final int[] features = new int[Math.max(1, TILE_LENGTH / width)];
    private final double[] gradient = new double[features.length * width];
    private final Slice slice =
        new Slice(new double[gradient.length], new double[gradient.length], gradient);

    // By part, the first of its features that is not merged yet.
    private final int[] next = new int[parts.length];
    boolean isFinite = true;

    void update(int first, int end, WeightTable table, double stepSize, long update) {
      Arrays.setAll(next, part -> parts[part].indexOf(first));
      for (int count = merge(end); count > 0; count = merge(end)) {
        table.gather(features, count, slice.weights(), slice.first());
        apply(slice, gradient, 0, count * width, stepSize, update);
        isFinite &= Kernels.isBounded(slice.weights(), Float.MAX_VALUE);
        table.scatter(features, count, slice.weights(), slice.first());
      }
    }

    /** Sums the parts' gradients of the next features before the end, and returns their number. */
    private int merge(int end) {
      Arrays.fill(gradient, 0);
      for (int count = 0; count < features.length; count++) {
        int feature = end;
        for (int part = 0; part < parts.length; part++) {
          feature = Math.min(feature, parts[part].featureAt(next[part]));
        }
        if (feature == end) {
          return count;
        }
        features[count] = feature;
        for (int part = 0; part < parts.length; part++) {
          if (parts[part].featureAt(next[part]) == feature) {
            parts[part].addFeature(next[part]++, gradient, count * width);
          }
        }
      }
      return features.length;
    }
  }
}
