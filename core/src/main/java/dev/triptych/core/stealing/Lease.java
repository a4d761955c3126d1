package dev.triptych.core.stealing;

import dev.triptych.core.stealing.WorkScheduler.Chunk;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a worker's next steps. Own and stolen steps alternate evenly, because a long run of
 * either would bias the model on non-IID partitions.
 *
 * @param wanted a chunk that the worker's executor should fetch in the background
 */
public record Lease(long firstStep, Part own, Part stolen, @Nullable Chunk wanted) {
  /** Consecutive steps of a chunk's mini-batches, from a position on. */
  public record Part(Chunk chunk, long position, int count) {}

  /**
   * Asks for the lease that contains a step.
   *
   * @param fetched a wanted chunk that has arrived on this executor
   */
  public record Request(
      int worker, String executor, long step, @Nullable Chunk fetched, long fetchedBytes) {}

  int size() {
    return own.count + stolen.count;
  }

  long endStep() {
    return firstStep + size();
  }

  boolean contains(long step) {
    return step >= firstStep && step < endStep();
  }

  /** Returns a step as a part of length 1. */
  Part at(long step) {
    long offset = step - firstStep;
    long before = stolenBefore(offset);
    return stolenBefore(offset + 1) > before
        ? new Part(stolen.chunk, stolen.position + before, 1)
        : new Part(own.chunk, own.position + offset - before, 1);
  }

  private long stolenBefore(long offset) {
    return (offset * stolen.count + size() / 2) / size();
  }
}
