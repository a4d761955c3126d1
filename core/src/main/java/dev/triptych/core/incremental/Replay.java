package dev.triptych.core.incremental;

import dev.triptych.core.conditioning.Standardization;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.incremental.Totals.LabelMoments;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.Model;
import dev.triptych.core.training.Decision;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.DoubleFunction;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Selects the earlier rows that are trained with a batch, and the rows that are kept after it. */
public final class Replay {
  /** Makes it unlikely that a large batch offers fewer rows than can be kept. */
  private static final double OVERSAMPLING = 1.2;

  final ReplayPlan plan;
  final Totals earlier;
  final double halfLife;
  final KeptRows rows;
  final KeptRows next;
  final double age;
  private final long[] features;
  private final long[] required;

  /**
   * The rows of a batch.
   *
   * @param draw applies {@link KeptRows#draw} to all blocks, given the threshold
   * @param keyOf gives the key of a column of those blocks
   */
  public record Source(
      FeatureStatistics columns,
      FeatureStatistics labels,
      DoubleFunction<List<ExampleBlock>> draw,
      IntToLongFunction keyOf) {}

  /**
   * Plans a batch and samples it.
   *
   * @param limit the most rows to keep; null leaves it to the planner
   * @param halfLife in batches
   * @param seed differs from batch to batch
   */
  public Replay(
      Model kind,
      Totals earlier,
      KeptRows kept,
      Source batch,
      @Nullable Integer limit,
      double halfLife,
      long seed) {
    this.earlier = earlier;
    this.halfLife = halfLife;
    age = earlier.age() + 1 / halfLife;
    FeatureStatistics labels = batch.labels;
    LabelMoments before = earlier.labels();
    double unit = before.plus(labels, 1).unit();
    plan =
        ReplayPlan.of(
            kind,
            earlier.numFeatures(),
            limit,
            before.weight() == 0 ? 0 : Math.abs(labels.mean(0) - before.mean()) / unit,
            labels.variance(0) / (unit * unit),
            labels.effectiveSampleSize()
                * before.weight()
                / (before.weight() + labels.weightSum()));
    rows = plan.replays(earlier.isDrifting()) ? kept : KeptRows.NONE;
    features =
        rows.features(
            ReplayPlan.minRowsPerFeature(rows.numRepresented() / Math.max(1, rows.size())));
    required =
        LongStream.concat(
                Arrays.stream(features), Arrays.stream(earlier.required(kind)).asLongStream())
            .sorted()
            .distinct()
            .toArray();
    next = plan.limit().value() == 0 ? KeptRows.NONE : sample(kept, batch, seed);
  }

  private KeptRows sample(KeptRows kept, Source batch, long seed) {
    int maxRows = plan.limit().value();
    double numRows = (double) batch.labels.numRows();
    double wanted =
        OVERSAMPLING
            * Math.min(
                maxRows, (double) plan.maxValues() * numRows / (double) batch.columns.numStored());
    double threshold =
        Math.max(kept.threshold(age), numRows > wanted ? batch.labels.weightSum() / wanted : 0);
    return kept.plus(
        batch.draw.apply(threshold),
        batch.keyOf,
        threshold,
        age,
        maxRows,
        plan.maxValues(),
        new SplittableRandom(seed));
  }

  /** Returns the ascending keys that the fit needs even if the batch does not store them. */
  public long[] required() {
    return required;
  }

  /**
   * Returns the replayed rows over these ascending keys. A factorization would fit the noise in the
   * labels of a few heavy rows, so its rows then get its own predictions as labels (Khan, Swaroop,
   * Knowledge-adaptation priors, 2021).
   */
  ExampleBlock block(long[] keys, Standardization change, double[] weights) {
    ExampleBlock block =
        rows.block(
            key -> Arrays.binarySearch(features, key) < 0 ? -1 : Arrays.binarySearch(keys, key),
            keys.length,
            age);
    if (rows.hasAll() || !(change.standardizedModel() instanceof FactorizationMachine machine)) {
      return block;
    }
    double[] scores = machine.scores(change.apply(block), weights);
    if (machine.labelKind() == LabelKind.REAL) {
      return block.withLabels(Arrays.stream(scores).map(s -> s * change.labelUnit()).toArray());
    }
    // Each row becomes a negative and a positive one, which share its weight.
    double[] labels = IntStream.range(0, 2 * scores.length).mapToDouble(r -> r % 2).toArray();
    double[] shares = new double[labels.length];
    Arrays.setAll(
        shares, r -> block.weight(r / 2) / (1 + Math.exp((1 - 2 * labels[r]) * scores[r / 2])));
    return block
        .pick(IntStream.range(0, labels.length).map(r -> r / 2).toArray())
        .withLabels(labels)
        .withWeights(shares);
  }

  /** Returns the weight of the earlier rows after fading. */
  double earlierWeight() {
    return earlier.labels().weight() * Math.pow(2, -1 / halfLife);
  }

  @Nullable String warning(long numWeights) {
    return plan.warning(
        rows.size(), rows.hasAll() && rows.weight(age) >= 0.99 * earlierWeight(), numWeights);
  }

  List<Decision> decisions(boolean mayDrift) {
    return plan.decisions(next.size(), rows.size(), earlier.isDrifting(), mayDrift);
  }
}
