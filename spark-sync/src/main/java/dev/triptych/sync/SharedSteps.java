package dev.triptych.sync;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Independent steps that an executor's tasks divide among their own threads. */
final class SharedSteps {
  private final List<Step> steps;
  private final AtomicInteger unclaimed;

  SharedSteps(List<Runnable> steps) {
    this.steps = steps.stream().map(Step::new).toList();
    unclaimed = new AtomicInteger(steps.size());
  }

  /** Returns when all steps are done. Repeats those that failed in another task. */
  void complete() {
    for (int k = unclaimed.decrementAndGet(); k >= 0; k = unclaimed.decrementAndGet()) {
      steps.get(k).runOnce();
    }
    steps.forEach(Step::runOnce);
  }

  private static final class Step {
    private final Runnable work;
    private boolean isDone;

    Step(Runnable work) {
      this.work = work;
    }

    synchronized void runOnce() {
      if (!isDone) {
        work.run();
        isDone = true;
      }
    }
  }
}
