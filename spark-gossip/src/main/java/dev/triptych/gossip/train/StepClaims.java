package dev.triptych.gossip.train;

import dev.triptych.gossip.train.StepBudget.Grant;
import dev.triptych.spark.worker.TaskWait;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One node's steps from the run's budget: as many at a time as it does in a fiftieth of a second,
 * so that a slow node holds few, and towards the end fewer and fewer, so that nobody is left with
 * many. Where steps are fast the next ones are asked for before the last ones are done. One thread
 * only.
 */
final class StepClaims {
  private static final double CLAIM_NANOS = 20e6;
  private static final double FAST_STEP_NANOS = 2e6;
  private static final int MOST_STEPS = 1024;

  private final Segment segment;
  private final int node;
  private final CoordinatorClient driver;
  private final LongConsumer progressed;
  private @Nullable CompletableFuture<Grant> pending;
  private boolean over;
  private int left;
  private int granted;
  private long grantedNanos;
  private double stepNanos = CLAIM_NANOS;
  private long nextStep;
  private long progress;

  /** Creates the claims; {@code progressed} hears of the steps that all nodes were granted. */
  StepClaims(Segment segment, int node, CoordinatorClient driver, LongConsumer progressed) {
    this.segment = segment;
    this.node = node;
    this.driver = driver;

    this.progressed = progressed;
  }

  /** Whether the next step has to be asked for. */
  boolean isEmpty() {
    return left == 0;
  }

  /** Whether all steps are done. */
  boolean areOver() {
    return over;
  }

  /** The number of this node's next step, from 0, or −1 if there is none. */
  long next() throws InterruptedException {
    if (left == 0) {
      if (granted > 0) {
        stepNanos = (double) (System.nanoTime() - grantedNanos) / granted;
      }
      Grant grant = TaskWait.forValue(pending == null ? claim() : pending);
      pending = null;
      grantedNanos = System.nanoTime();
      granted = grant.steps();
      left = granted;
      nextStep = grant.first();
      progress = grant.progress() - granted;
      progressed.accept(grant.progress());
      if (left == 0) {
        over = true;
        return -1;
      }
    }
    left--;
    progress++;
    boolean last = left == 0 && granted > 1;
    if (pending == null && (last || stepNanos < FAST_STEP_NANOS)) {
      pending = claim();
    }
    return nextStep++;
  }

  /** Steps of all nodes before this one, as far as this node knows. */
  long progress() {
    return progress - 1;
  }

  /** Steps granted to all nodes until now. */
  long grantedToAll() throws InterruptedException {
    return TaskWait.forValue(driver.claim(node, 0)).progress();
  }

  private CompletableFuture<Grant> claim() {
    int numNodes = segment.run().numWorkers();
    // All nodes together claim no more at once than lies between three snapshots, or is left.
    double share = 2.0 * segment.snapshots().interval() / numNodes;
    double fairShare = 0.5 * (segment.end() - progress) / numNodes;
    double wanted = Math.min(CLAIM_NANOS / Math.max(1, stepNanos), Math.min(share, fairShare));
    return driver.claim(node, (int) Math.max(1, Math.min(MOST_STEPS, wanted)));
  }
}
