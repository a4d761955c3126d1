package dev.triptych.spark.data;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.table.ClassLabels;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.apache.spark.api.java.JavaRDD;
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
        "--class-weights: the labels of this problem are numbers, it has no classes");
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
            "--class-weights: no example has the label %s; expected one of %s",
            pair[0],
            InputNotes.list(classes.names()));
      }
      double weight = pair.length == 2 ? number(pair[1]) : Double.NaN;
      boolean isClass =
          kind == LabelKind.BINARY
              ? label == 0 || Math.abs(label) == 1
              : label >= 0 && label == Math.rint(label);
      if (!isClass || !(weight > 0 && weight <= Double.MAX_VALUE)) {
        throw new InvalidInputException(
            "--class-weights: expected balanced, or classes with weights above 0 such as 0=1,1=5; got \"%s\""
                .formatted(part));
      }
      double own = kind == LabelKind.BINARY && label == 0 ? -1 : label;
      require(
          weights.put(own, weight) == null, "--class-weights: class %s is named twice", pair[0]);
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
   * The same examples, persisted, each weight times that of its class, and scaled to a mean of 1;
   * the ones before are let go. The test set stays as it is.
   *
   * @throws InvalidInputException if a class that is named does not occur
   */
  public TrainingData weigh(TrainingData data) {
    return weigh(data, factors(data));
  }

  /** Weighs the training rows and the validation rows of an input alike. */
  public LoadedInput weigh(LoadedInput input) {
    Map<Double, Double> factors = factors(input.data());
    JavaRDD<ExampleBlock> validation = input.validation();
    ExampleBlock sample = input.sample();
    return new LoadedInput(
        input.summarized().with(weigh(input.data(), factors)),
        input.schema(),
        input.scaling(),
        input.ratings(),
        validation == null ? null : validation.map(block -> weigh(block, factors)),
        sample == null ? null : weigh(sample, factors));
  }

  private Map<Double, Double> factors(TrainingData data) {
    Map<Double, Double> sums =
        data.blocks().map(ClassWeights::weightByLabel).treeReduce(ClassWeights::merge);
    for (double label : given.keySet()) {
      if (!sums.containsKey(label)) {
        throw new InvalidInputException(
            String.format(Locale.ROOT, "--class-weights: no example has the label %.0f", label));
      }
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

    return factors;
  }

  private static TrainingData weigh(TrainingData data, Map<Double, Double> factors) {
    TrainingData result = data.copy(block -> weigh(block, factors));
    data.blocks().unpersist(false);
    JavaRDD<ExampleBlock> test = data.test();
    return test == null ? result : result.withTest(test);
  }

  private static ExampleBlock weigh(ExampleBlock block, Map<Double, Double> factors) {
    double[] weights = new double[block.numRows()];
    Arrays.setAll(weights, r -> block.weight(r) * factors.getOrDefault(block.label(r), 1.0));
    return block.withWeights(weights);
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
