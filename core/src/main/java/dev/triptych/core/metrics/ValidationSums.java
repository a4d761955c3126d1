package dev.triptych.core.metrics;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.loss.PoissonLoss;
import dev.triptych.core.model.Model;
import java.io.Serializable;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sums the loss and the {@linkplain Metric#usualFor usual metric} over weighted rows. Not
 * thread-safe, and not a record, because Kryo cannot read those.
 */
public final class ValidationSums implements Serializable {
  private static final long serialVersionUID = 1L;
  private static final Loss HALF_DEVIANCE = new PoissonLoss();

  private final Metric metric;
  private final @Nullable ScoreHistogram histogram;
  private double weight;
  private double loss;
  private double metricSum;

  public ValidationSums(LabelKind labels) {
    this(Metric.usualFor(labels));
  }

  /** With NDCG, users take the place of rows, and the loss is 1 − NDCG. */
  public ValidationSums(Metric metric) {
    this.metric = metric;
    histogram = metric == Metric.AUC ? new ScoreHistogram() : null;
  }

  /** Adds the NDCG of some users' lists. */
  public void addLists(double[] ndcgs) {
    for (double ndcg : ndcgs) {
      weight++;
      loss += 1 - ndcg;
      metricSum += ndcg;
    }
  }

  /**
   * Adds the rows of a block. Penalties do not count.
   *
   * @param ofScore the loss of a row's score, or null for {@link Model#lossSum}
   */
  public void add(Model model, @Nullable Loss ofScore, ExampleBlock block, double[] weights) {
    double[] scores = ofScore == null ? new double[block.numRows()] : model.scores(block, weights);
    if (ofScore == null) {
      loss += model.lossSumWithScores(block, weights, scores);
    }
    for (int r = 0; r < block.numRows(); r++) {
      double score = scores[r];
      double label = block.label(r);
      loss += ofScore == null ? 0 : block.weight(r) * ofScore.value(score, label);
      addToMetric(score, label, block.weight(r));
    }
  }

  /** Adds a row to the metric alone, and returns these sums. The score of accuracy is a class. */
  public ValidationSums addToMetric(double score, double label, double rowWeight) {
    weight += rowWeight;
    if (histogram != null) {
      histogram.add(score, label > 0, rowWeight);
    } else {
      metricSum += rowWeight * term(score, label);
    }
    return this;
  }

  private double term(double score, double label) {
    // A wild score overflows as a rate, but not in the loss.
    return metric == Metric.DEVIANCE
        ? 2 * HALF_DEVIANCE.value(score, label)
        : metric.term(label, score);
  }

  /** Adds other sums, and returns these. */
  public ValidationSums merge(ValidationSums other) {
    weight += other.weight;
    loss += other.loss;
    metricSum += other.metricSum;
    if (histogram != null) {
      histogram.merge(Objects.requireNonNull(other.histogram));
    }
    return this;
  }

  /** Adds the sums of other workers, which must all call this together. */
  public ValidationSums allReduce(Consumer<double[]> sumInPlace) {
    double[] sums = {weight, loss, metricSum};
    sumInPlace.accept(sums);
    weight = sums[0];
    loss = sums[1];
    metricSum = sums[2];
    if (histogram != null) {
      histogram.allReduce(sumInPlace);
    }
    return this;
  }

  public Validation result() {
    double mean = histogram != null ? histogram.areaUnderRoc() : metricSum / weight;
    return new Validation(loss / weight, metric.ofMean(mean));
  }

  /**
   * The weights of both classes by score, which give the AUC without sorting. Bins are the leading
   * bits of the score, so each spans under 1% of its magnitude.
   */
  private static final class ScoreHistogram implements Serializable {
    private static final long serialVersionUID = 1L;

    private static final int DROPPED_BITS = 16;
    private static final float SMALLEST = 0x1p-16f;
    private static final float LARGEST = 0x1p12f;
    private static final int BINS_PER_SIGN = level(LARGEST) - level(SMALLEST) + 1;

    private final double[] negatives = new double[2 * BINS_PER_SIGN];
    private final double[] positives = new double[2 * BINS_PER_SIGN];

    private static int level(float magnitude) {
      return Float.floatToIntBits(magnitude) >> DROPPED_BITS;
    }

    void add(double score, boolean isPositive, double weight) {
      float magnitude = Math.abs(score) > SMALLEST ? (float) Math.abs(score) : SMALLEST;
      int level = level(Math.min(LARGEST, magnitude)) - level(SMALLEST);
      (isPositive ? positives : negatives)[BINS_PER_SIGN + (score < 0 ? -1 - level : level)] +=
          weight;
    }

    void merge(ScoreHistogram other) {
      Arrays.setAll(negatives, bin -> negatives[bin] + other.negatives[bin]);
      Arrays.setAll(positives, bin -> positives[bin] + other.positives[bin]);
    }

    /** Counts pairs within a bin as ties; NaN unless both classes occur. */
    double areaUnderRoc() {
      double lower = 0;
      double area = 0;
      for (int bin = 0; bin < negatives.length; bin++) {
        area += positives[bin] * (lower + negatives[bin] / 2);
        lower += negatives[bin];
      }
      return area / (lower * Arrays.stream(positives).sum());
    }

    void allReduce(Consumer<double[]> sumInPlace) {
      sumInPlace.accept(negatives);
      sumInPlace.accept(positives);
    }
  }
}
