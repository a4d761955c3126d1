package dev.triptych.ml.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.training.LocalSteps;
import dev.triptych.ml.ModeParams;
import dev.triptych.ml.RunSummary;

/** How a fit uses the four task slots. */
enum Layout {
  /** The defaults, including validation and refinement. */
  PLANNED(0, 0),
  ONE_REPLICA(1, 1),
  ONE_REPLICA_WITH_SEVERAL_CORES(1, 3),
  SEVERAL_REPLICAS(3, 1),
  EXPLICIT_WORKERS(0, 0);

  private static final int NUM_WORKERS = 3;

  final int numReplicas;
  final int cores;

  Layout(int numReplicas, int cores) {
    this.numReplicas = numReplicas;
    this.cores = cores;
  }

  void configure(ModeParams<?> estimator) {
    if (this == EXPLICIT_WORKERS) {
      estimator.setNumWorkers(NUM_WORKERS);
    } else if (this != PLANNED) {
      estimator.setNumReplicas(numReplicas);
    }
  }

  void assertUsedBy(RunSummary summary) {
    if (this == EXPLICIT_WORKERS) {
      assertThat(summary.plan()).containsPattern("Workers: +" + NUM_WORKERS + " ");
      assertThat(summary.run().settings()).doesNotContainKey(LocalSteps.CORES);
    } else if (this != PLANNED) {
      assertThat(summary.plan()).containsPattern("Replicas: +" + numReplicas + " ");
      assertThat(summary.run().settings()).containsEntry(LocalSteps.CORES, String.valueOf(cores));
    }
  }
}
