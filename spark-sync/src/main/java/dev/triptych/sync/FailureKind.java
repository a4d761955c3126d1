package dev.triptych.sync;

import dev.triptych.spark.allreduce.RingAllReduce.AllReduceException;
import dev.triptych.spark.rdd.Decommissioning;
import dev.triptych.spark.transport.TransportException;
import dev.triptych.spark.transport.TransportException.CallTimeoutException;
import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import org.apache.commons.lang3.exception.ExceptionUtils;

/** Why a long-running task has failed, which decides whether the run restarts. */
enum FailureKind {
  /** The task's own code threw, and would do so again. */
  ERROR,
  /** A peer was silent for all of {@code maxWait} although Spark has not lost it. */
  TIMEOUT,
  /** A task or a connection is gone; a restart can help. */
  LOSS;

  static FailureKind of(Throwable failure) {
    if (Decommissioning.isRefusal(failure)) {
      return LOSS; // Another executor can cache the rows.
    }
    if (failure instanceof RemoteFailureException) {
      return TIMEOUT; // The driver fails a request when the other tasks do not join or answer.
    }
    if (!(failure instanceof AllReduceException || failure instanceof TransportException)) {
      return ERROR;
    }
    Throwable root = ExceptionUtils.getRootCause(failure);
    return root instanceof AllReduceException || root instanceof CallTimeoutException
        ? TIMEOUT
        : LOSS;
  }
}
