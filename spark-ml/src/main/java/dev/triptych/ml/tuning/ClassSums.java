package dev.triptych.ml.tuning;

import dev.triptych.ml.tuning.Metric.Scores;
import java.io.Serializable;
import java.util.OptionalDouble;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;

/** The metrics of {@code MulticlassClassificationEvaluator} that compare predictions and labels. */
final class ClassSums implements Metric.Sums<ClassSums> {
  private static final long serialVersionUID = 1L;

  private final String name;
  private final double metricLabel;
  private final double beta;
  private final TreeMap<Double, Counts> classes = new TreeMap<>();
  private double totalWeight;

  ClassSums(String name, double metricLabel, double beta) {
    this.name = name;
    this.metricLabel = metricLabel;
    this.beta = beta;
  }

  @Override
  public void add(Scores scores) {
    for (int k = 0; k < scores.values.length; k++) {
      double weight = scores.weights[k];
      Counts actual = counts(scores.labels[k]);
      actual.weight += weight;
      totalWeight += weight;
      if (scores.values[k] == scores.labels[k]) {
        actual.truePositives += weight;
      } else {
        counts(scores.values[k]).falsePositives += weight;
      }
    }
  }

  private Counts counts(double label) {
    return classes.computeIfAbsent(label + 0.0, unused -> new Counts()); // −0.0 + 0.0 is 0.0.
  }

  @Override
  public void merge(ClassSums other) {
    totalWeight += other.totalWeight;
    other.classes.forEach((label, counts) -> counts(label).add(counts));
  }

  @Override
  public OptionalDouble value() {
    // A prediction is right or wrong, so only the labels can make a metric NaN.
    double value = valueOrNaN();
    return totalWeight == 0 || Double.isNaN(value)
        ? OptionalDouble.empty()
        : OptionalDouble.of(value);
  }

  private double valueOrNaN() {
    return switch (name) {
      case "accuracy" -> sum(counts -> counts.truePositives) / totalWeight;
      case "hammingLoss" -> sum(counts -> counts.falsePositives) / totalWeight;
      case "f1" -> weighted(counts -> counts.fMeasure(1));
      case "weightedFMeasure" -> weighted(counts -> counts.fMeasure(beta));
      case "weightedPrecision" -> weighted(Counts::precision);
      case "weightedRecall", "weightedTruePositiveRate" -> weighted(Counts::recall);
      case "weightedFalsePositiveRate" -> weighted(this::falsePositiveRate);
      case "fMeasureByLabel" -> ofMetricLabel(counts -> counts.fMeasure(beta));
      case "precisionByLabel" -> ofMetricLabel(Counts::precision);
      case "recallByLabel", "truePositiveRateByLabel" -> ofMetricLabel(Counts::recall);
      case "falsePositiveRateByLabel" -> ofMetricLabel(this::falsePositiveRate);
      default -> Double.NaN;
    };
  }

  private double falsePositiveRate(Counts counts) {
    return counts.falsePositives / (totalWeight - counts.weight);
  }

  private double sum(ToDoubleFunction<Counts> term) {
    return classes.values().stream().mapToDouble(term).sum();
  }

  private double weighted(ToDoubleFunction<Counts> measure) {
    return sum(counts -> counts.weight > 0 ? measure.applyAsDouble(counts) * counts.weight : 0)
        / totalWeight;
  }

  private double ofMetricLabel(ToDoubleFunction<Counts> measure) {
    Counts counts = classes.get(metricLabel);
    return counts == null || counts.weight == 0 ? Double.NaN : measure.applyAsDouble(counts);
  }

  /** Sums of row weights for one class. */
  private static final class Counts implements Serializable {
    private static final long serialVersionUID = 1L;

    double weight;
    double truePositives;
    double falsePositives;

    void add(Counts other) {
      weight += other.weight;
      truePositives += other.truePositives;
      falsePositives += other.falsePositives;
    }

    double precision() {
      double predicted = truePositives + falsePositives;
      return predicted == 0 ? 0 : truePositives / predicted;
    }

    double recall() {
      return truePositives / weight;
    }

    double fMeasure(double beta) {
      double p = precision();
      double r = recall();
      return p + r == 0 ? 0 : (1 + beta * beta) * p * r / (beta * beta * p + r);
    }
  }
}
