package dev.triptych.experiment;

import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Generalization;
import dev.triptych.core.plan.Method;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Request.Option;
import dev.triptych.core.training.Budget;
import dev.triptych.ml.training.Methods;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.SyncSettings;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Translates an experiment's options into requests for the planner. */
record Requests(Experiment experiment, Generalization ofProblem) {
  Requests(Experiment experiment) {
    this(experiment, generalization(experiment));
  }

  /** Returns the request of a variant; in a comparison it ends as {@code budget} says. */
  Request of(Variant variant, Budget budget, @Nullable Choice<Integer> workers) {
    SyncOptions sync = experiment.sync();
    Method method =
        switch (variant.mode()) {
          case SYNC -> Methods.sync(sync.algorithm(variant), variant.isModelParallel());
          case ASYNC ->
              Methods.async(
                  experiment.async().consistency(),
                  variant.transport(),
                  experiment.async().traffic().pushEvery());
          case GOSSIP -> Methods.gossip(experiment.gossip().algorithm(variant.way()));
          case MLLIB -> Methods.sync(SyncSettings.Algorithm.SGD, false); // For its layout alone.
        };
    Aggregation aggregation =
        experiment.compares() && variant.mode() == Mode.SYNC
            ? variant.aggregation()
            : sync.aggregation;
    return new Request(
        options(variant.isExtra()),
        method,
        workers,
        steps(variant),
        limits(
            experiment.compares() ? (Double) budget.epochs() : experiment.run().epochs,
            sync.effectiveTolerance(),
            budget.target()),
        sync.localPasses,
        aggregation == null ? null : aggregation.optionName(),
        refinement(),
        generalization(),
        variant.mode() == Mode.MLLIB ? null : experiment.run().replicas,
        experiment.run().workers);
  }

  /** Returns the request for which the rows are laid out. Any layout suits full passes. */
  Request ofLayout(@Nullable Choice<Integer> workers) {
    List<Variant> variants = Variant.all(experiment);
    Variant variant =
        variants.stream()
            .filter(each -> each.mode() == Mode.ASYNC || each.mode() == Mode.GOSSIP)
            .findFirst()
            .orElse(variants.get(0));
    return of(variant, experiment.run().settings().budget(), workers);
  }

  /** As in an estimator's own fit, a step size alone is not meant for the default of sync mode. */
  private Request.StepSettings steps(Variant variant) {
    Request.StepSettings set = experiment.run().steps();
    return experiment.estimator() != null
            && !experiment.estimator().given().alwaysUsesStepSize()
            && variant.mode() == Mode.SYNC
            && experiment.sync().algorithm(variant) == SyncSettings.Algorithm.LBFGS
        ? new Request.StepSettings(set.optimizer(), null, set.schedule(), set.batchSize())
        : set;
  }

  /** An estimator keeps its penalty and its steps even where a comparison holds out no rows. */
  private Generalization generalization() {
    boolean validates = experiment.mayValidate();
    return experiment.estimator() == null
        ? ofProblem
        : new Generalization(
            ofProblem.isFlexible(),
            validates && ofProblem.hasValidationRows(),
            validates ? ofProblem.validationFraction() : (Double) 0.0,
            ofProblem.weightDecay(),
            ofProblem.isPenaltySet(),
            ofProblem.isAlgorithmSet(),
            null,
            experiment.run().qualityTarget());
  }

  /** Translates the options that concern overfitting. */
  static Generalization generalization(Experiment experiment) {
    if (!experiment.mayValidate()) {
      return Generalization.NONE;
    }

    ProblemSpec problem = experiment.problem();
    Set<String> given = experiment.arguments().options().keySet();
    return new Generalization(
        problem.model().isFlexible(),
        problem.validationData() != null,
        problem.validationShare(),
        null,
        given.contains("--lambda") || given.contains("--elastic-net"),
        Stream.of("--sync-algorithm", "--optimizer", "--local-passes", "--tolerance")
            .anyMatch(given::contains),
        null,
        experiment.run().qualityTarget());
  }

  private @Nullable Choice<Boolean> refinement() {
    if (experiment.sync().noRefinement) {
      return new Choice<>(false, Choice.SET);
    }
    return experiment.gossip().allowDisconnected
        ? new Choice<>(false, "it would hide that the nodes disagree")
        : null;
  }

  /** Returns the request of the L-BFGS run that finds the optimum of a comparison. */
  Request ofOptimum(
      boolean isModelParallel,
      Aggregation aggregation,
      int localPasses,
      double maxPasses,
      double tolerance) {
    boolean isValidated =
        ofProblem.hasValidationRows()
            || Objects.requireNonNullElse(ofProblem.validationFraction(), 0.0) > 0;
    return new Request(
        options(false),
        Methods.sync(SyncSettings.Algorithm.LBFGS, isModelParallel),
        null,
        experiment.run().steps(),
        limits(maxPasses, tolerance, null),
        localPasses,
        // Many validation rows rule out all-reduce.
        isValidated ? null : aggregation.optionName(),
        null,
        generalization(),
        null,
        experiment.run().workers);
  }

  private Request.Limits limits(
      @Nullable Double epochs, double tolerance, @Nullable Double target) {
    return new Request.Limits(
        epochs,
        RunOptions.DEFAULT_EPOCHS,
        new StopRule(Integer.MAX_VALUE, tolerance),
        experiment.sync().tolerance != null,
        target);
  }

  private Set<Option> options(boolean takesServerSteps) {
    Set<Option> options = EnumSet.of(Option.STREAMED_WEIGHTS, Option.ROUNDED_MESSAGES);
    if (experiment.compares() || experiment.simulated() != null || takesServerSteps) {
      options.add(Option.TIMED);
    }
    if (experiment.simulated() != null) {
      options.add(Option.SIMULATED);
    }
    if (takesServerSteps) {
      options.add(Option.SERVER_STEPS);
    }
    if (experiment.async().pinRows) {
      options.add(Option.PINNED_ROWS);
    }
    return options;
  }
}
