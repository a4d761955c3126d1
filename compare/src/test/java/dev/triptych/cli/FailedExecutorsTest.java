package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.spark.scheduler.SparkListenerExecutorAdded;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;
import org.junit.jupiter.api.Test;

class FailedExecutorsTest {
  @Test
  void lostExecutorsAreTheCauseOnlyUntilOneStarts() {
    FailedExecutors listener = new FailedExecutors();

    listener.onExecutorRemoved(new SparkListenerExecutorRemoved(0, "1", "\nExit code 1.\nDetails"));
    assertThat(FailedExecutors.failure())
        .contains("no executor could start; see the log of executor 1: Exit code 1.");

    listener.onExecutorAdded(new SparkListenerExecutorAdded(0, "2", null));
    listener.onExecutorRemoved(new SparkListenerExecutorRemoved(0, "2", "killed"));
    assertThat(FailedExecutors.failure()).isEmpty();
  }
}
