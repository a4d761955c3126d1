package dev.triptych.sync;

import dev.triptych.spark.allreduce.RingAllReduce;
import org.apache.spark.TaskContext;

/**
 * What the parts of a task that stays share; one thread.
 *
 * @param hosted its workers
 * @param ring adds up with the other tasks
 * @param timeline of its workers
 * @param result so far
 */
record TaskRun(
    StayingTask task,
    HostedWorkers hosted,
    RingAllReduce ring,
    StepTimeline timeline,
    TaskResult result) {
  /** Returns true in task 0, which speaks for all. */
  boolean isFirst() {
    return TaskContext.getPartitionId() == 0;
  }
}
