package dev.triptych.experiment;

import dev.triptych.core.plan.Plan;
import dev.triptych.core.training.Steps;
import dev.triptych.gossip.algorithm.GossipAlgorithm;
import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.training.GossipRunner;
import dev.triptych.report.RunsFile.Question;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Adds the variants with one optimizer in all modes to those with each mode's own plan. */
final class Lineup {
  private Lineup() {}

  /** Returns all variants. One whose own plan has the shared steps answers both questions. */
  static List<Variant> of(
      Experiment experiment, List<Variant> own, Function<Variant, @Nullable Plan> plans) {
    List<String> labels = sharing(experiment, own);
    if (!experiment.isPlannedRace()
        || experiment.simulated() != null
        || experiment.settings().isSet(ComparisonKeys.BEST_EFFORT_ONLY)
        || labels.size() < 2) {
      return own;
    }
    List<Variant> all = new ArrayList<>();
    List<Variant> extra = new ArrayList<>();
    for (Variant variant : own) {
      Variant shared = variant.answering(Question.SAME_OPTIMIZER);
      if (!labels.contains(variant.label())) {
        all.add(variant);
      } else if (takeSameSteps(plans.apply(variant), plans.apply(shared))) {
        all.add(variant.answering(Question.BOTH));
      } else {
        all.add(variant);
        extra.add(shared);
      }
    }
    all.addAll(extra);
    return all;
  }

  /** Returns only the variants with one optimizer, of those modes that can train. */
  static List<Variant> withSameOptimizer(Experiment experiment, Predicate<Variant> canTrain) {
    Set<String> refused =
        experiment.estimator() == null ? Set.of() : experiment.estimator().refusals().keySet();
    List<Variant> own =
        Variant.all(experiment).stream()
            .filter(canTrain)
            .filter(each -> !refused.contains(each.label()))
            .toList();
    List<String> labels = sharing(experiment, own);
    return experiment.settings().isSet(ComparisonKeys.BEST_EFFORT_ONLY) || labels.size() < 2
        ? List.of()
        : own.stream()
            .filter(each -> labels.contains(each.label()))
            .map(each -> each.answering(Question.SAME_OPTIMIZER))
            .toList();
  }

  private static List<String> sharing(Experiment experiment, List<Variant> own) {
    return experiment.modes().stream()
        .flatMap(
            mode ->
                own.stream()
                    .filter(each -> each.mode() == mode && canShareSteps(experiment, each))
                    .limit(1))
        .map(Variant::label)
        .toList();
  }

  private static boolean canShareSteps(Experiment experiment, Variant variant) {
    return switch (variant.mode()) {
      case SYNC -> !variant.isModelParallel();
      case ASYNC -> !variant.usesSharedMemory();
      case GOSSIP -> {
        GossipAlgorithm algorithm = GossipRunner.algorithm(variant.settings(experiment));
        // Without rounds, nodes cannot average their weights over time as the default does.
        yield algorithm.usesOptimizer()
            && (algorithm instanceof RoundAlgorithm || experiment.settings().isSet(Keys.OPTIMIZER));
      }
      case MLLIB -> false;
    };
  }

  private static boolean takeSameSteps(@Nullable Plan own, @Nullable Plan shared) {
    return own != null && shared != null && updateRule(own).equals(updateRule(shared));
  }

  private static List<?> updateRule(Plan plan) {
    Steps steps = plan.steps().steps();
    return Arrays.asList(
        plan.request().method(),
        steps.optimizer().name(),
        steps.batchSize(),
        steps.stepSize(),
        plan.aggregation() == null ? null : plan.aggregation().value());
  }
}
