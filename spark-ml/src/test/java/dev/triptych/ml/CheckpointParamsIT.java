package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.ml.classification.LogisticRegression;
import java.nio.file.Path;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckpointParamsIT {
  private static final Dataset<Row> DATA = Frames.halves(600, 7);

  @TempDir Path folder;

  @Test
  void aDefaultFitResumes() {
    assertResumes(new LogisticRegression());
  }

  @Test
  @Tag("drill")
  void anAsyncFitResumes() {
    // Long enough for the driver, which looks every 100 ms, to write a checkpoint.
    assertResumes(
        new LogisticRegression()
            .setMode("async")
            .setConsistency("bsp")
            .setBatchSize(4)
            .setEpochs(60));
  }

  @Test
  @Tag("drill")
  void aGossipFitResumes() {
    assertResumes(new LogisticRegression().setMode("gossip").setBatchSize(100).setEpochs(2));
  }

  private void assertResumes(LogisticRegression estimator) {
    estimator.setRegParam(0.01).setNumWorkers(2).setTol(1e-10);
    LogisticRegressionModel whole =
        estimator.setCheckpointDir(folder.toString()).setCheckpointSeconds(1e-9).fit(DATA);
    estimator.clear(estimator.checkpointDir());

    LogisticRegressionModel resumed = estimator.setResumeFrom(folder.toString()).fit(DATA);

    assertThat(RunSummary.of(resumed.summary()).run().settings()).containsEntry("resumed", "yes");
    assertThat(resumed.coefficients().toArray())
        .containsExactly(whole.coefficients().toArray(), within(1e-6));
    assertThatThrownBy(() -> estimator.setRegParam(0.02).fit(DATA))
        .hasMessageStartingWith("resumeFrom: ")
        .hasMessageContaining("is from a run with ");
  }
}
