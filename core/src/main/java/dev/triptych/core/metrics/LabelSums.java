package dev.triptych.core.metrics;

import dev.triptych.core.conditioning.Standardization;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.FactorizationMachine;
import dev.triptych.core.model.ItemFactors;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.MultilayerPerceptron;
import java.io.Serializable;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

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
  private double[] classWeights = new double[2];
  private double countsTimesLogs;

  public LabelSums(LabelKind kind) {
    this.kind = kind;
  }

  /** Adds the labels of a block, and returns these sums. */
  public LabelSums add(ExampleBlock block) {
    moments.addLabels(block);
    for (int r = 0; r < block.numRows(); r++) {
      double label = block.label(r);
      if (hasClasses()) {
        addClass((int) Math.max(0, label), block.weight(r));
      } else if (kind == LabelKind.COUNT && label > 0) {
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
      addClass(k, other.classWeights[k]);
    }
    return this;
  }

  private void addClass(int index, double weight) {
    if (index >= classWeights.length) {
      classWeights = Arrays.copyOf(classWeights, index + 1);
    }
    classWeights[index] += weight;
  }

  private boolean hasClasses() {
    return kind == LabelKind.BINARY || kind == LabelKind.CLASS;
  }

  double weight() {
    return moments.weightSum();
  }

  /** Returns the metrics of the best constant prediction for these labels. */
  public Map<Metric, Double> constantMetrics() {
    return hasClasses()
        ? ConstantMetrics.ofClasses(classWeights)
        : ConstantMetrics.ofNumbers(
            moments.mean(0), moments.variance(0), countsTimesLogs / weight());
  }

  /** Returns the weights with which a model predicts that constant, or null if they are unknown. */
  public double @Nullable [] constantWeights(Model model) {
    double[] weights = new double[model.numParameters()];
    int first = model.numPenalized();
    if (model instanceof ItemFactors) {
      return weights;
    } else if (model instanceof MultilayerPerceptron network) {
      first = network.biasAt(network.layers().length - 1);
    } else if (!(model instanceof FactorizationMachine || Standardization.isAffine(model))) {
      return null;
    }
    double offset = model instanceof FactorizationMachine machine ? machine.offset() : 0;
    for (int k = 0; first + k < weights.length; k++) {
      weights[first + k] =
          switch (kind) {
            case BINARY -> logShare(1) - logShare(0) - offset;
            case CLASS -> logShare(k);
            case REAL -> moments.mean(0) - offset;
            case COUNT -> Math.log(Math.max(MIN_SHARE, moments.mean(0))) - offset;
          };
    }
    return weights;
  }

  private double logShare(int index) {
    double share = index < classWeights.length ? classWeights[index] / weight() : 0;
    return Math.log(Math.max(MIN_SHARE, share));
  }
}
