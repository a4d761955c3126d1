package dev.triptych.async.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Adam;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.testing.JavaProcess;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A run that saves itself, comes to a sudden end, and goes on in another application. */
@Timeout(400)
class CheckpointIT {
  static final Objective LOGISTIC =
      new Objective(new LinearModel(new LogisticLoss(), Problems.FEATURES, true), 1e-2);

  static List<ExampleBlock> blocks() {
    return Problems.logistic(3, 100);
  }

  /** Twelve epochs; so slow that two are over long before the end. */
  static RunSettings run(boolean paced) {
    Stragglers pace = Stragglers.of(paced ? 20_000_000 : 0, false, Map.of(), 1);
    return Problems.settings(3, 12, 10, 0.05, new Adam(0.9, 0.999), null, pace);
  }

  static AsyncSettings settings(RunSettings run, Durability durability) {
    return AsyncSettings.of(run, 2, Deployment.DRIVER, Consistency.bsp())
        .withDurability(durability);
  }

  @Test
  @Tag("slow")
  void aRunThatFailedGoesOnAndEndsWithTheSameBits(@TempDir Path folder) throws Exception {
    assertThatThrownBy(
            () ->
                KilledDriver.train(
                    folder.toFile(),
                    () -> {
                      throw new IllegalStateException("enough");
                    }))
        .hasMessage("enough");
    assertGoesOn(folder, 0);
    assertForeignCheckpointsAreRefused(folder);
  }

  @Test
  @Tag("cluster")
  void aRunWhoseDriverWasKilledGoesOnAndEndsWithTheSameWeights(@TempDir Path folder)
      throws Exception {
    try (JavaProcess driver =
        JavaProcess.of("driver", KilledDriver.class.getName())
            .arguments(folder.toString())
            .start()) {
      assertThat(driver.awaitExit(Duration.ofSeconds(200)))
          .as(driver.output())
          .isEqualTo(KilledDriver.EXIT);
    }
    assertGoesOn(folder, 1e-12); // the process may have had another BLAS
  }

  private static void assertGoesOn(Path folder, double tolerance) throws IOException {
    // it may have been killed when the newest was there and the oldest not yet deleted
    assertThat(checkpoints(folder)).as("the newest two are kept").hasSizeBetween(2, 3);
    TrainingRun uninterrupted = train(LOGISTIC, blocks(), run(false), Durability.none());
    TrainingRun resumed =
        train(LOGISTIC, blocks(), run(false), new Durability(1, null, folder.toString(), false));
    assertThat(resumed.updates()).isEqualTo(uninterrupted.updates());
    assertThat(resumed.weights())
        .as("seed %d", Problems.SEED)
        .containsExactly(uninterrupted.weights(), within(tolerance));
    assertThat(resumed.trace().get(0).updates()).as("the trace is whole").isZero();
    assertThat(resumed.settings()).containsEntry("resumed", "yes");
  }

  private static void assertForeignCheckpointsAreRefused(Path folder) {
    Durability resuming = new Durability(1, null, folder.toString(), false);
    List<ExampleBlock> others = blocks();
    double[] labels = new double[100];
    Arrays.fill(labels, 1);
    others.set(
        2, ExampleBlock.dense(Problems.FEATURES, labels, new double[100 * Problems.FEATURES]));
    assertRefused(LOGISTIC, others, run(false), resuming, "is from a run with data ");
    RunSettings adaGrad = Problems.settings(3, 12, 10, 0.05, new AdaGrad());
    assertRefused(LOGISTIC, blocks(), adaGrad, resuming, "optimizer adam[0.9, 0.999], this one");
    Objective stronger =
        new Objective(new LinearModel(new LogisticLoss(), Problems.FEATURES, true), 1e-1);
    assertRefused(stronger, blocks(), run(false), resuming, "lambda 0.01, this one has 0.1");
    Durability nowhere = new Durability(1, null, folder.resolve("none").toString(), false);
    assertRefused(LOGISTIC, blocks(), run(false), nowhere, "no checkpoint in");
  }

  private static void assertRefused(
      Objective objective,
      List<ExampleBlock> blocks,
      RunSettings run,
      Durability durability,
      String words) {
    assertThatThrownBy(() -> train(objective, blocks, run, durability))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageStartingWith("--resume")
        .hasMessageContaining(words);
  }

  private static TrainingRun train(
      Objective objective, List<ExampleBlock> blocks, RunSettings run, Durability durability) {
    return AsyncTrainer.run(
            objective,
            Problems.data(SparkSessions.localContext(), blocks),
            settings(run, durability),
            ProgressListener.SILENT)
        .run();
  }

  private static List<Path> checkpoints(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .filter(file -> file.getFileName().toString().startsWith("checkpoint-"))
          .sorted()
          .toList();
    }
  }
}
