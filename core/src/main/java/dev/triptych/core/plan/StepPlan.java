package dev.triptych.core.plan;

import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.Steps;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Who takes the steps of a run, with which optimizer, mini-batch and step size, and what they
 * exchange. The defaults describe workers, and {@link ReplicaPlan} replicas.
 */
public interface StepPlan {
  /** AdaGrad overshoots at first, so even a short run needs this many steps. */
  double MIN_STEPS = 300;

  /** Returns what the user has set, or else a checkpoint, or else the rule. */
  static <T> Choice<T> pick(@Nullable T set, @Nullable T saved, Supplier<Choice<T>> rule) {
    if (set != null) {
      return new Choice<>(set, Choice.SET);
    }
    return saved != null ? new Choice<>(saved, Planner.RESUMED) : rule.get();
  }

  /** Returns the number of workers or replicas. */
  int count();

  Choice<Optimizer> optimizer();

  Choice<Integer> batchSize();

  Choice<Double> stepSize();

  Choice<StepSize.Schedule> schedule();

  /** Returns null unless the mode is async. */
  @Nullable Choice<Boolean> sparseMessages();

  /** Returns the steps on single mini-batches. */
  default Steps steps() {
    return new Steps(
        batchSize().value(),
        new StepSize(schedule().value(), stepSize().value()),
        optimizer().value());
  }

  /** Returns the steps of the mode's trainer, with the local work that each of them stands for. */
  default Steps outer() {
    return steps();
  }

  /** Returns true if a server in the driver would slow the run enough to move it. */
  boolean outgrowsDriverLink(Request request, Workload work, Resources resources);

  /** Returns the mode and the algorithm that runs. */
  default String name(Method method) {
    return method.name();
  }

  /** Returns what users call one of those that take steps. */
  default String noun() {
    return "worker";
  }

  /** Returns the words that follow the step size. */
  default String gains() {
    return "";
  }

  /** Returns the plan's lines that precede the workers. */
  default List<Decision> layoutLines() {
    return List.of();
  }

  /** Returns the plan's lines about messages. */
  List<Decision> exchangeLines();
}
