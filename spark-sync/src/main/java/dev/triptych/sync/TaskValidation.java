package dev.triptych.sync;

import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.training.Progress;
import dev.triptych.spark.allreduce.RingAllReduce;
import dev.triptych.spark.evaluate.Validator;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.Desk.Question;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Validates the weights of long-running tasks on the driver, which holds the validation rows
 * because the tasks leave no slot for a Spark job. Thread-safe.
 */
final class TaskValidation {
  private final Validator validator;
  private final int numWorkers;
  private final List<SparseWeights> slices = new ArrayList<>();
  private CompletableFuture<Verdict> verdict = new CompletableFuture<>();
  private @Nullable SparseWeights best;

  /** Follows the first task's {@link WeightUpload}. */
  record Weights(Progress at) implements Question<Verdict> {}

  /** The non-zero weights of one model-parallel worker; the answer waits for all workers. */
  @SuppressWarnings("ArrayRecordComponent")
  record Slice(Progress at, int[] indices, double[] values) implements Question<Verdict> {}

  record Verdict(boolean stops) {}

  TaskValidation(Validator validator, int numWorkers) {
    this.validator = validator;
    this.numWorkers = numWorkers;
  }

  /** Asks from a task, and returns true if the run should stop. */
  static boolean ask(StayingTask task, RingAllReduce ring, Question<Verdict> weights) {
    return task.ask(ring, "a validation", weights).stops();
  }

  /** Answers the tasks of a new job. */
  synchronized void serve(Desk desk, WeightUpload upload) {
    slices.clear();
    verdict = new CompletableFuture<>();
    desk.answer(
        Weights.class,
        weights ->
            CompletableFuture.supplyAsync(
                () ->
                    new Verdict(
                        validator.check(weights.at, Objects.requireNonNull(upload.weights())))));
    desk.answer(Slice.class, this::add);
  }

  private synchronized CompletableFuture<Verdict> add(Slice slice) {
    CompletableFuture<Verdict> answer = verdict;
    slices.add(new SparseWeights(slice.indices, slice.values));
    if (slices.size() == numWorkers) {
      List<SparseWeights> all = List.copyOf(slices);
      slices.clear();
      verdict = new CompletableFuture<>();
      var unused =
          answer.completeAsync(() -> new Verdict(check(slice.at, SparseWeights.merge(all))));
    }
    return answer;
  }

  private boolean check(Progress at, SparseWeights weights) {
    boolean stops =
        validator.check(
            at, parameters -> Arrays.stream(parameters).mapToDouble(weights::get).toArray());
    synchronized (this) {
      best = validator.bestUpdates() == at.updates() ? weights : best;
    }
    return stops;
  }

  /** Returns the best weights of a model-parallel run, given its last ones. */
  synchronized SparseWeights best(Progress end, SparseWeights last) {
    boolean unused = check(end, last);
    return Objects.requireNonNullElse(best, last);
  }
}
