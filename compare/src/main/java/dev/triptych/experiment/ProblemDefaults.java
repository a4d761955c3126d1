package dev.triptych.experiment;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.linear.PenaltySearch;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.plan.ModelFamily;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The parts of an objective that the options leave open.
 *
 * @param isFitted whether they follow from the data. Catalog and generated data are benchmarks with
 *     a fixed objective, and nothing is known about a custom model
 */
record ProblemDefaults(Experiment experiment, NamedData named, boolean isFitted) {
  static ProblemDefaults of(Experiment experiment, NamedData named) {
    ModelSpec spec = experiment.problem().model();
    return new ProblemDefaults(
        experiment,
        named,
        experiment.problem().fitsDefaults()
            && named.generated() == null
            && named.catalogued() == null
            && !spec.isRatings()
            && (!spec.isUserDefined() || isConvex(spec)));
  }

  private static boolean isConvex(ModelSpec spec) {
    return ModelFamily.of(spec.smallest()).has(ModelFamily.Trait.CONVEX);
  }

  private ModelSpec spec() {
    return experiment.problem().model();
  }

  private boolean isLambdaSet() {
    return experiment.arguments().has("--lambda");
  }

  /** Returns the value of {@code --scale}. An explicit penalty refers to the given values. */
  String scale() {
    if (spec().isRatings()) {
      return "none";
    }
    return Objects.requireNonNullElse(
        experiment.problem().scale(), isFitted && !isLambdaSet() ? "auto" : named.defaultScale());
  }

  boolean hasIntercept() {
    return Objects.requireNonNullElse(spec().intercept(), isFitted);
  }

  /** Returns true if {@link #objective} needs a sample of the rows. */
  boolean searches() {
    return isFitted && PenaltySearch.isNeeded(spec().smallest(), isLambdaSet());
  }

  /** Returns the objective, given the manifest of any checkpoint that the run resumes. */
  PenaltySearch.Result objective(
      Model model, @Nullable ExampleBlock sample, long numRows, Map<String, String> manifest) {
    if (sample != null) {
      return new PenaltySearch(model, sample, numRows)
          .choose(isLambdaSet() ? (Double) spec().lambda() : null, spec().elasticNet());
    }
    return new PenaltySearch.Result(
        new Objective(model, Regularizer.elasticNet(lambda(manifest), spec().elasticNet())),
        List.of());
  }

  private double lambda(Map<String, String> manifest) {
    if (isLambdaSet()) {
      return spec().lambda();
    } else if (isFitted) {
      // No L2 penalty suits both weights and factors in every unit of the label.
      return spec().name().equals(ModelSpec.MACHINE_REGRESSION) ? 0 : spec().lambda();
    }
    double saved = Double.parseDouble(manifest.getOrDefault("lambda", "0"));
    return saved > 0 && spec().elasticNet() == 0 ? saved : spec().lambda();
  }
}
