package dev.triptych.spark.data;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.table.ClassLabels;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Example weights by class: an example of class k counts c_k, so that F(w) = (1/Σ_i c_{y_i}) Σ_i
 * c_{y_i} ℓ_i(w) + r(w), as with MLlib's {@code weightCol}. Either given, 1 for classes that are
 * not named, or balanced: c_k = n / (K n_k), so that every class has the same share of the loss.
 * The two classes of binary problems are −1 (or 0) and 1. Immutable and thread-safe.
 *
 * @param given by label; empty for balanced
 */
public record ClassWeights(Map<Double, Double> given) {
  public ClassWeights {
    given = Map.copyOf(given);
  }

  /** Rejects class weights for a regression. */
  public static void requireClasses(LabelKind kind) {
    require(
        kind == LabelKind.BINARY || kind == LabelKind.CLASS,
        "%s: the labels of this problem are numbers, it has no classes",
        Setting.CLASS_WEIGHTS);
  }

  /**
   * Reads {@code balanced}, or {@code CLASS=WEIGHT,...} such as {@code 0=1,1=5}. Classes are named
   * by the data's own label values, if those are given.
   *
   * @throws InvalidInputException if it is neither, or such labels are no classes
   */
  public static ClassWeights parse(String text, LabelKind kind, @Nullable ClassLabels classes) {
    requireClasses(kind);
    if (text.equals("balanced")) {
      return new ClassWeights(Map.of());
    }
    Map<Double, Double> weights = new HashMap<>();
    for (String part : text.split(",", -1)) {
      // A label may contain an equals sign, as in <=50K.
      String[] pair = part.split("=(?=[^=]*$)", -1);
      double label = pair.length == 2 ? number(pair[0]) : Double.NaN;
      if (classes != null && pair.length == 2) {
        label = classes.indexOf(pair[0]);
        require(
            label >= 0,
            "%s: no example has the label %s; expected one of %s",
            Setting.CLASS_WEIGHTS,
            pair[0],
            InputNotes.list(classes.names()));
      }
      double weight = pair.length == 2 ? number(pair[1]) : Double.NaN;
      boolean isClass =
          kind == LabelKind.BINARY
              ? label == 0 || Math.abs(label) == 1
              : label >= 0 && label == Math.rint(label);
      require(
          isClass && weight > 0 && weight <= Double.MAX_VALUE,
          "%s: expected balanced, or classes with weights above 0 such as 0=1,1=5; got \"%s\"",
          Setting.CLASS_WEIGHTS,
          part);
      double own = kind == LabelKind.BINARY && label == 0 ? -1 : label;
      require(
          weights.put(own, weight) == null,
          "%s: class %s is named twice",
          Setting.CLASS_WEIGHTS,
          pair[0]);
    }
    return new ClassWeights(weights);
  }

  private static double number(String text) {
    try {
      return Double.parseDouble(text.strip());
    } catch (NumberFormatException e) {
      return Double.NaN;
    }
  }

  /**
   * Returns the transform that multiplies each weight by that of its class, so that these rows have
   * a mean weight of 1; a Spark job.
   *
   * @throws InvalidInputException if a class that is named does not occur
   */
  public BlockTransform weighing(TrainingData data) {
    Map<Double, Double> sums =
        data.blocks().map(ClassWeights::weightByLabel).treeReduce(ClassWeights::merge);
    for (double label : given.keySet()) {
      require(
          sums.containsKey(label),
          "%s: no example has the label %.0f",
          Setting.CLASS_WEIGHTS,
          label);
    }
    HashMap<Double, Double> factors = new HashMap<>();
    double total = 0;
    for (Map.Entry<Double, Double> label : sums.entrySet()) {
      double factor =
          given.isEmpty() ? 1 / label.getValue() : given.getOrDefault(label.getKey(), 1.0);
      factors.put(label.getKey(), factor);
      total += factor * label.getValue();
    }
    double scale = data.numRows() / total;
    factors.replaceAll((label, factor) -> factor * scale);

    return block -> {
      double[] weights = new double[block.numRows()];
      Arrays.setAll(weights, r -> block.weight(r) * factors.getOrDefault(block.label(r), 1.0));
      return block.withWeights(weights);
    };
  }

  private static HashMap<Double, Double> weightByLabel(ExampleBlock block) {
    HashMap<Double, Double> sums = new HashMap<>();
    for (int r = 0; r < block.numRows(); r++) {
      sums.merge(block.label(r), block.weight(r), Double::sum);
    }
    return sums;
  }

  private static HashMap<Double, Double> merge(
      HashMap<Double, Double> a, HashMap<Double, Double> b) {
    b.forEach((label, sum) -> a.merge(label, sum, Double::sum));
    return a;
  }
}
