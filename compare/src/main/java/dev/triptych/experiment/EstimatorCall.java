package dev.triptych.experiment;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.Transport;
import dev.triptych.core.family.ratings.FeedbackPlan;
import dev.triptych.core.family.ratings.RatingsPlan;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.recommendation.RatingProblem;
import dev.triptych.sync.SyncSettings;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Translates a variant into the constructor call of a Python estimator. */
record EstimatorCall(
    Experiment experiment, LoadedProblem problem, Variant variant, TrainingRun run) {
  /** Returns true if repeating the run takes an option of workers. A whole fit planned its own. */
  boolean names(String option) {
    return !run.hasReplicas() && (experiment.compares() || experiment.arguments().has(option));
  }

  /** Returns the number of replicas that repeating the run must ask for, or null. */
  @Nullable Integer numReplicas() {
    if (!run.hasReplicas()) {
      return null;
    }
    return experiment.compares()
        ? (Integer) experiment.run().workers
        : experiment.run().numReplicas();
  }

  /** Returns the call, or null if no estimator trains this way. */
  @Nullable String text() {
    if (experiment.estimator() != null) {
      return experiment.estimator().call(variant.mode(), params(), experiment);
    }
    String start = objective(experiment.problem().model());
    if (start == null
        || variant.mode() == Mode.MLLIB
        || (variant.mode() == Mode.ASYNC && variant.transport() != Transport.SOCKET)
        // An estimator ignores stepSize in sync mode unless syncAlgorithm rules out replicas.
        || (variant.mode() == Mode.SYNC
            && run.hasReplicas()
            && experiment.run().steps().stepSize() != null)
        || (problem.ratings() != null && !estimatorStepsOnSingleRatings())) {
      return null;
    }
    return start + ", " + arguments(params()) + ")";
  }

  private boolean estimatorStepsOnSingleRatings() {
    Request request =
        new Requests(experiment).of(variant, experiment.run().settings().budget(), null);
    return variant.mode() != Mode.SYNC && RatingsPlan.reasonForSingleRatings(request) != null;
  }

  private Map<String, Object> params() {
    Map<String, @Nullable Object> params = new LinkedHashMap<>();
    params.put("weightCol", experiment.problem().columns().weight());
    params.put("mode", variant.mode().optionName());
    params.put("numReplicas", numReplicas());
    params.put("numWorkers", names("--workers") ? (Integer) problem.data().numWorkers() : null);
    params.put("validationFraction", experiment.problem().validationShare());
    Double epochs = experiment.run().epochs;
    Request.StepSettings steps = experiment.run().steps();
    if (problem.alternates(variant)) {
      params.put("maxIter", epochs == null ? null : (Integer) (int) Math.ceil(epochs));
    } else if (run.description().algorithm().equals(SyncSettings.Algorithm.LBFGS.optionName())) {
      addModeParams(params);
      int localPasses =
          Objects.requireNonNullElse(experiment.sync().localPasses, Request.USUAL_LOCAL_PASSES);
      params.put(
          "localPasses", run.plan().phases().containsValue(Phase.WARM_START) ? localPasses : null);
    } else {
      addModeParams(params);
      if (variant.mode() == Mode.SYNC
          && steps.stepSize() != null
          && experiment.estimator() == null) {
        params.put("syncAlgorithm", run.description().algorithm()); // Its default ignores stepSize.
      }
      params.put("optimizer", steps.optimizer() == null ? null : steps.optimizer().name());
      params.put("stepSize", steps.stepSize());
      params.put("schedule", steps.schedule() == null ? null : steps.schedule().optionName());
      params.put("batchSize", steps.batchSize());
      params.put("epochs", epochs);
    }
    Map<String, Object> set = new LinkedHashMap<>();
    params.forEach(
        (name, value) -> {
          if (value != null) {
            set.put(name, value);
          }
        });
    return set;
  }

  /** Returns params as Python's keyword arguments. */
  static String arguments(Map<String, Object> params) {
    return params.entrySet().stream()
        .map(param -> param.getKey() + "=" + literal(param.getValue()))
        .collect(Collectors.joining(", "));
  }

  private void addModeParams(Map<String, @Nullable Object> params) {
    AsyncOptions async = experiment.async();
    params.put("pinRows", (async.pinRows && variant.mode() != Mode.SYNC) ? true : null);
    if (variant.mode() == Mode.SYNC) {
      SyncSettings.Algorithm algorithm = experiment.sync().algorithm;
      params.put(
          "syncAlgorithm",
          algorithm == SyncSettings.Algorithm.LBFGS
                  && (!experiment.problem().model().isFlexible() || experiment.mayValidate())
              ? null
              : algorithm.optionName());
      params.put(
          variant.isModelParallel() ? "syncParallelism" : "aggregation",
          variant.way().isEmpty() ? null : variant.way());
    } else if (variant.mode() == Mode.ASYNC) {
      Consistency.Kind kind = async.consistency().kind();
      params.put("consistency", kind == Consistency.Kind.ASP ? null : kind.optionName());
      params.put("staleness", kind == Consistency.Kind.SSP ? async.consistency().bound() : null);
      params.put("numServers", async.placement().shards() == 1 ? null : async.placement().shards());
      params.put(
          "deployment",
          async.placement().isPlanned() || async.placement().deployment() == Deployment.STANDALONE
              ? null
              : async.placement().deployment().optionName());
    } else {
      params.put("gossipAlgorithm", names("--gossip-algorithm") ? variant.way() : null);
      params.put(
          "topology",
          experiment.arguments().has("--topology") ? experiment.gossip().topology : null);
      params.put("mixing", experiment.gossip().mixing);
    }
  }

  /** An ellipsis stands for the penalty where MLlib defines it differently. */
  private @Nullable String objective(ModelSpec model) {
    boolean isScaled =
        problem.input().scaling() != null && "auto".equals(problem.facts().details().get("scale"));
    String linear =
        "%s, %sfitIntercept=%s%s"
            .formatted(
                isScaled ? "..." : "regParam=" + Recipes.plain(problem.problem().lambda()),
                model.elasticNet() == 0
                    ? ""
                    : "elasticNetParam=" + Recipes.plain(model.elasticNet()) + ", ",
                literal(problem.problem().intercept()),
                isScaled ? "" : ", standardization=False");
    return switch (model.name()) {
      case "logistic" -> "LogisticRegression(" + linear;
      case ModelSpec.SOFTMAX -> "LogisticRegression(family=\"multinomial\", " + linear;
      case "hinge" -> model.elasticNet() == 0 ? "LinearSVC(" + linear : null;
      case "linear" -> "LinearRegression(..., solver=\"l-bfgs\"";
      case "poisson" -> "GeneralizedLinearRegression(..., family=\"poisson\"";
      case ModelSpec.MACHINE -> "FMClassifier(..., factorSize=" + model.factors();
      case ModelSpec.MACHINE_REGRESSION -> "FMRegressor(..., factorSize=" + model.factors();
      case ModelSpec.RATINGS -> als(model.factors());
      case ModelSpec.NETWORK -> "MultilayerPerceptronClassifier(..., layers=" + model.layers();
      default -> null;
    };
  }

  private String als(int rank) {
    if (problem.ranksItems()) {
      double regParam = Objects.requireNonNull(problem.grouped()).regParam();
      return "ALS(..., implicitPrefs=True, alpha=%s, regParam=%s, rank=%d"
          .formatted(Recipes.plain(FeedbackPlan.ALPHA), Recipes.plain(regParam), rank);
    }
    RatingProblem grouped = problem.grouped();
    return (problem.ratings() == null ? "ALS(rank=" : "ALS(..., rank=")
        + rank
        + (grouped != null && experiment.arguments().has("--lambda")
            ? ", regParam=" + Recipes.plain(grouped.regParam()) + ", biases=True"
            : "");
  }

  private static String literal(Object value) {
    if (value instanceof Boolean flag) {
      return flag ? "True" : "False";
    }
    return value instanceof Number
        ? value.toString()
        : value instanceof String || value.getClass().isArray()
            ? new ObjectMapper().valueToTree(value).toString()
            : "...";
  }
}
