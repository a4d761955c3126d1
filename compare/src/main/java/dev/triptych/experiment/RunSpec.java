package dev.triptych.experiment;

import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.Stragglers;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The settings that all modes share. A null component is chosen automatically.
 *
 * @param followsSlots whether {@code workers} is only the minimum of one worker per task slot
 * @param target an objective; at most one of the two targets is set
 * @param seed of the partitioning, and of the first run of each mode
 * @param replicas null if a setting refers to one worker per task slot
 */
public record RunSpec(
    int workers,
    boolean followsSlots,
    @Nullable Double epochs,
    @Nullable Double target,
    @Nullable QualityTarget qualityTarget,
    Request.StepSettings steps,
    long seed,
    Stragglers stragglers,
    Duration maxWait,
    @Nullable Integer snapshots,
    @Nullable ReplicaRequest replicas) {
  static final double DEFAULT_EPOCHS = 10;
  private static final int DEFAULT_SNAPSHOTS = 60;

  /** Returns the settings of a run whose steps are still to be chosen. */
  public RunSettings settings() {
    return new RunSettings(
        workers,
        new Budget(
            Objects.requireNonNullElse(epochs, DEFAULT_EPOCHS),
            target,
            null,
            Objects.requireNonNullElse(snapshots, DEFAULT_SNAPSHOTS)),
        new Steps(0, StepSize.constant(1), new AdaGrad()),
        seed,
        stragglers,
        maxWait);
  }

  /** Returns true if the user named an objective or a held-out quality to reach. */
  public boolean hasTarget() {
    return target != null || qualityTarget != null;
  }

  /** Returns the number of replicas if the user or a checkpoint has fixed it. */
  @Nullable Integer numReplicas() {
    return replicas == null || replicas.count() == null ? null : replicas.count().value();
  }

  /** A fixed number of replicas changes too. */
  RunSpec withWorkers(int number) {
    ReplicaRequest resized =
        replicas == null || replicas.count() == null
            ? replicas
            : new ReplicaRequest(new Choice<>(number, replicas.count().reason()), replicas.saved());
    return new RunSpec(
        number,
        false,
        epochs,
        target,
        qualityTarget,
        steps,
        seed,
        stragglers,
        maxWait,
        snapshots,
        resized);
  }

  RunSpec withStragglers(Stragglers others) {
    return new RunSpec(
        workers,
        followsSlots,
        epochs,
        target,
        qualityTarget,
        steps,
        seed,
        others,
        maxWait,
        snapshots,
        replicas);
  }

  RunSpec ofTraining(ReplicaRequest asked) {
    return new RunSpec(
        workers,
        followsSlots,
        epochs,
        target,
        qualityTarget,
        steps,
        seed,
        stragglers,
        maxWait,
        snapshots,
        asked);
  }
}
