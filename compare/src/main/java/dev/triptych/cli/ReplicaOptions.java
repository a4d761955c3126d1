package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.training.RunSettings;
import dev.triptych.experiment.Arguments;
import dev.triptych.experiment.Mode;
import dev.triptych.ml.training.ReplicaTraining;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Finds out whether the options and the checkpoint leave room for model replicas. */
final class ReplicaOptions {

  @Option(
      names = "--model-replicas",
      paramLabel = "N",
      description =
          "Copies of the model that take local steps on several cores each, instead of --workers (default: as planned; see train --explain).")
  @Nullable Integer count;

  /** Of the checkpoint that is resumed; set by {@link ResumedDefaults}. */
  Map<String, String> manifest = Map.of();

  /**
   * Returns null if the checkpoint is one of workers.
   *
   * @param obstacle null, or what else rules out replicas
   */
  @Nullable ReplicaRequest request(
      Arguments arguments, List<Mode> modes, @Nullable String obstacle) {
    String conflict = arguments.conflictWithReplicas(modes);
    String other = conflict != null ? conflict : obstacle;
    ReplicaRequest request = other == null ? ReplicaTraining.request(count, manifest) : null;
    require(
        count == null || (count >= 1 && count <= RunSettings.MAX_WORKERS),
        "--model-replicas: expected 1 to %d, got %d",
        RunSettings.MAX_WORKERS,
        count);
    require(
        count == null || request != null,
        "--model-replicas: cannot be combined with %s, which is for workers that exchange every gradient; omit one of them",
        Objects.requireNonNullElse(other, "this checkpoint"));
    return other == null ? request : ReplicaRequest.ruledOutBy(other);
  }
}
