package dev.triptych.ml;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.linear.Softmax;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.ml.history.Version;
import java.util.Map;
import java.util.TreeMap;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.param.Params;

/** Describes an estimator in a learner's folder, and restores it from there. */
final class SavedParams {
  private SavedParams() {}

  static Map<String, String> of(Params estimator) {
    Map<String, String> values = new TreeMap<>();
    for (Param<?> each : estimator.params()) {
      Param<Object> param = estimator.getParam(each.name());
      if (estimator.isSet(param)
          || each.name().equals("seed")) { // Python has its own default seed.
        values.put(each.name(), param.jsonEncode(estimator.getOrDefault(param)));
      }
    }
    return values;
  }

  static Params estimator(Version saved) {
    Params estimator = Trainable.named(saved.estimator());
    if (!(estimator instanceof Incremental)) {
      throw new InvalidInputException(
          "cannot load a learner of " + saved.estimator() + "; call that estimator's incremental");
    }
    saved
        .params()
        .forEach(
            (name, json) -> {
              if (estimator.hasParam(name)) { // Another version of Spark may have more params.
                estimator.set(name, estimator.getParam(name).jsonDecode(json));
              }
            });
    return estimator;
  }

  /** Names all that gives the weights their meaning. */
  static String describe(Params estimator, Model model) {
    String factors =
        model instanceof FactorizationMachine m
            ? m.numFactors() + (m.hasLinear() ? " factors, " : " factors, no linear terms, ")
            : model instanceof Softmax ? "multinomial, " : "";
    return "%s (%s, %s%s)"
        .formatted(
            estimator.getClass().getSimpleName(),
            lossName(model),
            factors,
            model.numParameters() > model.numFeatureParameters()
                ? "with intercept"
                : "no intercept");
  }

  static String lossName(Model model) {
    return switch (model.labelKind()) {
      case REAL -> "mean squared error";
      case COUNT -> "half the Poisson deviance";
      case BINARY, CLASS ->
          model instanceof LinearModel linear && linear.loss().name().equals("hinge")
              ? "hinge loss"
              : "log loss";
    };
  }
}
