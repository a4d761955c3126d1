package dev.triptych.sync;

import static dev.triptych.core.Arguments.check;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Which K of N workers' mini-batches make up each step: the first that are ready (Chen, Monga,
 * Bengio, Jozefowicz 2016, "Revisiting Distributed Synchronous SGD": N − K backup workers). What
 * comes later is dropped, and its worker goes on with the step that is current then. A state
 * machine without threads, clocks or network; not thread-safe.
 */
final class FirstArrivals {
  private final int numWorkers;
  private final int numUsed;
  private final Set<Integer> arrived = new TreeSet<>();
  private long current;
  private List<Integer> latest = List.of();

  /** Takes the first {@code numUsed}, from a first step that is 0 unless the run resumes. */
  FirstArrivals(int numWorkers, int numUsed, long firstStep) {
    check(numUsed >= 1 && numUsed <= numWorkers, "the first %s of %s", numUsed, numWorkers);
    this.numWorkers = numWorkers;
    this.numUsed = numUsed;
    this.current = firstStep;
  }

  /**
   * Notes that a worker's mini-batch of a step is ready, and returns true if that decides the step.
   *
   * @throws IllegalArgumentException if there is no such worker, or the step cannot have begun
   */
  boolean arrive(int worker, long step) {
    boolean isPossible = worker >= 0 && worker < numWorkers && step >= 0 && step <= current;
    check(isPossible, "worker %s is at step %s, the others at %s", worker, step, current);
    if (step < current || !arrived.add(worker) || arrived.size() < numUsed) {
      return false;
    }
    latest = List.copyOf(arrived);
    arrived.clear();
    current++;
    return true;
  }

  /** Returns the step that is not decided yet. */
  long current() {
    return current;
  }

  /** Returns whose mini-batches make up the step before the current one, ascending. */
  List<Integer> latest() {
    return latest;
  }

  /** Returns whose mini-batches of the current step are not ready, ascending. */
  List<Integer> missing() {
    return IntStream.range(0, numWorkers).filter(each -> !arrived.contains(each)).boxed().toList();
  }
}
