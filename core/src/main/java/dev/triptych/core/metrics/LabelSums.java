package dev.triptych.core.metrics;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.loss.Loss.LabelKind;
import java.io.Serializable;
import java.util.Arrays;
import java.util.Map;

/**
 * Weighted sums over labels, which determine the best constant prediction. Not thread-safe, and not
 * a record, because Kryo cannot read those.
 */
public final class LabelSums implements Serializable {
  private static final long serialVersionUID = 1L;

  /** Keeps the logarithm of an absent class finite. */
  private static final double MIN_SHARE = 1e-15;

  private final LabelKind kind;
  private final FeatureStatistics moments = new FeatureStatistics(1);
  // By class; see classOf. Rows without weight do not count.
  private double[] classWeights = new double[2];
  private double[] squaredWeights = new double[2];
  private long[] classRows = new long[2];
  private double countsTimesLogs;

  public LabelSums(LabelKind kind) {
    this.kind = kind;
  }

  public static LabelSums of(Iterable<ExampleBlock> blocks, LabelKind kind) {
    LabelSums sums = new LabelSums(kind);
    blocks.forEach(sums::add);
    return sums;
  }

  public LabelKind kind() {
    return kind;
  }

  /** Adds the labels of a block, and returns these sums. */
  public LabelSums add(ExampleBlock block) {
    moments.addLabels(block);
    for (int r = 0; r < block.numRows(); r++) {
      double label = block.label(r);
      double weight = block.weight(r);
      addClass(classOf(kind, label), weight, weight * weight, weight > 0 ? 1 : 0);
      if (kind == LabelKind.COUNT && label > 0) {
        countsTimesLogs += block.weight(r) * label * Math.log(label);
      }
    }
    return this;
  }

  /** Adds other sums, and returns these. */
  public LabelSums merge(LabelSums other) {
    moments.merge(other.moments);
    countsTimesLogs += other.countsTimesLogs;
    for (int k = 0; k < other.classWeights.length; k++) {
      addClass(k, other.classWeights[k], other.squaredWeights[k], other.classRows[k]);
    }
    return this;
  }

  private void addClass(int index, double weight, double squaredWeight, long numRows) {
    if (index >= classWeights.length) {
      classWeights = Arrays.copyOf(classWeights, index + 1);
      squaredWeights = Arrays.copyOf(squaredWeights, index + 1);
      classRows = Arrays.copyOf(classRows, index + 1);
    }
    classWeights[index] += weight;
    squaredWeights[index] += squaredWeight;
    classRows[index] += numRows;
  }

  /**
   * Returns the class of a label. Numbers have two, zero and non-zero, since either can be rare.
   */
  public static int classOf(LabelKind kind, double label) {
    return switch (kind) {
      case BINARY, CLASS -> (int) Math.max(0, label);
      case REAL, COUNT -> label == 0 ? 0 : 1;
    };
  }

  /** Returns the number of rows of a class that have a positive weight. */
  public long numRows(int classIndex) {
    return classIndex < classRows.length ? classRows[classIndex] : 0;
  }

  public int numClasses() {
    return classRows.length;
  }

  /**
   * Returns the number of rows outside the most common class, or with a non-zero number. Only these
   * tell a model from a constant. Weighted rows count by their effective sample size, (Σw)²/Σw².
   */
  public double minoritySize() {
    double weights = Arrays.stream(classWeights).sum();
    double squares = Arrays.stream(squaredWeights).sum();
    double size = Double.POSITIVE_INFINITY;
    for (int k = 0; k < (hasClasses() ? numClasses() : 1); k++) {
      double rest = squares - squaredWeights[k];
      size = Math.min(size, rest > 0 ? Math.pow(weights - classWeights[k], 2) / rest : 0);
    }
    return size;
  }

  private boolean hasClasses() {
    return kind == LabelKind.BINARY || kind == LabelKind.CLASS;
  }

  /** Returns the sum of the rows' weights. */
  public double weight() {
    return moments.weightSum();
  }

  /** Returns the metrics of the best constant prediction for these labels. */
  public Map<Metric, Double> constantMetrics() {
    return hasClasses()
        ? Scorecard.constantOfClasses(classWeights)
        : Scorecard.constantOfNumbers(
            moments.mean(0), moments.variance(0), countsTimesLogs / weight());
  }

  /** Returns zeros, followed from {@code first} on by the constant's scores minus an offset. */
  public double[] constantIntercepts(int numWeights, int first, double offset) {
    double[] weights = new double[numWeights];
    for (int k = first; k < numWeights; k++) {
      weights[k] = constantScore(k - first) - offset;
    }
    return weights;
  }

  /** Returns the best constant score under the usual loss; only multiclass labels have several. */
  public double constantScore(int classIndex) {
    return switch (kind) {
      case BINARY -> logShare(1) - logShare(0);
      case CLASS -> logShare(classIndex);
      case REAL -> moments.mean(0);
      case COUNT -> Math.log(Math.max(MIN_SHARE, moments.mean(0)));
    };
  }

  private double logShare(int index) {
    double share = index < classWeights.length ? classWeights[index] / weight() : 0;
    return Math.log(Math.max(MIN_SHARE, share));
  }
}
