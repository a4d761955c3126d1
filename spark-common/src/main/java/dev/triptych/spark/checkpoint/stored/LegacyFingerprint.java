package dev.triptych.spark.checkpoint.stored;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Translates the settings of a manifest in format 1, which named models, losses and optimizers by
 * their Java classes. The names of a user's own classes stay.
 */
public final class LegacyFingerprint {
  private static final Map<String, String> MODELS =
      Map.of(
          "LinearModel", "linear",
          "Softmax", "softmax",
          "FactorizationMachine", "factorization-machine",
          "MatrixFactorization", "factorization-machine",
          "MultilayerPerceptron", "multilayer-perceptron",
          "ItemFactors", "item-factors",
          "SkipGram", "skip-gram");
  private static final Map<String, String> LOSSES =
      Map.of(
          "LogisticLoss", "logistic",
          "SquaredLoss", "linear",
          "HingeLoss", "hinge",
          "RoundedHingeLoss", "hinge",
          "SmoothHingeLoss", "smooth-hinge",
          "SquaredHingeLoss", "squared-hinge",
          "HuberLoss", "huber",
          "PoissonLoss", "poisson");
  private static final Map<String, String> OPTIMIZERS =
      Map.of(
          "Sgd", "sgd",
          "Momentum", "momentum",
          "AdaGrad", "adagrad",
          "AveragedAdaGrad", "averaged-adagrad",
          "Adam", "adam",
          "Ftrl", "ftrl",
          "DampedAdaGrad", "damped-adagrad",
          "SmoothedAdaGrad", "smoothed-adagrad",
          "AveragedRmsProp", "averaged-rmsprop",
          "WordSgd", "skip-gram SGD");
  private static final Pattern CONSTANT = Pattern.compile("=([-+.\\dE]+)");

  private LegacyFingerprint() {}

  /**
   * Returns the settings as a manifest has them today.
   *
   * @throws IllegalArgumentException if a constant of the optimizer is no number
   */
  public static Map<String, String> migrate(Map<String, String> stored) {
    Map<String, String> settings = new HashMap<>(stored);
    settings.computeIfPresent("model", (key, name) -> MODELS.getOrDefault(name, name));
    settings.computeIfPresent("loss", (key, name) -> LOSSES.getOrDefault(name, name));
    settings.computeIfPresent("optimizer", (key, text) -> optimizer(text));
    if (settings.getOrDefault("plan-features", "").contains("moved into the penalty")) {
      settings.put("plan-rescales-weights", "true");
    }
    String model = settings.getOrDefault("model", "");
    if (model.equals("multilayer-perceptron")) {
      settings.put("layers", "unknown");
    } else if (model.equals("item-factors") || model.equals("factorization-machine")) {
      settings.put("plan-unit", "1.0"); // An unset penalty ignored the spread of ratings.
    }
    String precision = settings.remove("exchange-precision");
    if (precision != null) {
      settings.put("wire", precision);
    }
    return settings;
  }

  /** Reads a record's {@code toString}. The first release already wrote today's form. */
  private static String optimizer(String text) {
    String name = OPTIMIZERS.get(text.substring(0, Math.max(0, text.indexOf('['))));
    if (name == null) {
      return text;
    }
    List<Double> constants =
        CONSTANT.matcher(text).results().map(match -> Double.valueOf(match.group(1))).toList();
    return (text.contains("isNesterov=true") ? "nesterov" : name) + constants;
  }
}
