package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.hadoop.fs.FileUtil;
import org.apache.spark.ml.Estimator;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Mid-run checkpoints of release 9427e89a resume. ORIGIN.txt says how they were made. */
@Tag("slow")
@Timeout(300)
class SixthReleaseCheckpointsIT {
  @TempDir static Path folder;

  @BeforeAll
  static void unpackFiles() throws IOException {
    FileUtil.unZip(new File("src/test/resources/checkpoints/9427e89a/runs.zip"), folder.toFile());
  }

  /** The runs started from initial models, so a fit that ignored the state would end elsewhere. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "linear-sync-workers",
        "linear-async-workers",
        "linear-gossip-workers",
        "linear-gossip-replicas",
        "softmax-sync-default",
        "softmax-sync-workers",
        "softmax-async-workers",
        "softmax-gossip-workers",
        "softmax-gossip-replicas",
        "fm-sync-default",
        "fm-sync-workers",
        "fm-sync-replicas",
        "fm-async-workers",
        "fm-gossip-workers",
        "fm-gossip-replicas",
        "mlp-sync-workers",
        "mlp-sync-replicas",
        "mlp-async-workers",
        "mlp-gossip-workers",
        "mlp-gossip-replicas",
        "ratings-sync-default",
        "ratings-async-workers",
        "ratings-gossip-replicas",
        "implicit-sync-default",
        "implicit-gossip-workers"
      })
  void aDeterministicRunEndsWithTheReleasesWeights(String name) throws IOException {
    double[] expected =
        lines(name, "weights.txt").stream().mapToDouble(Double::parseDouble).toArray();

    assertThat(resume(name).collectedWeights()).containsExactly(expected, within(1e-4));
  }

  /** These results depend on timing, on float32 rounding, or on defaults that may improve. */
  @ParameterizedTest
  @CsvSource({
    "linear-sync-default, 1e-4",
    "linear-async-default, 1e-3",
    "linear-async-refining, 1e-4",
    "linear-async-replicas, 0.19",
    "linear-gossip-default, 1e-4",
    "softmax-async-replicas, 0.35",
    "softmax-gossip-refining, 1e-4",
    "fm-async-replicas, 0.01",
    "mlp-async-replicas, 0.01",
    "implicit-async-replicas, 0.01",
    "nonnegative-sync-default, 0.01",
    "nonnegative-async-replicas, 0.01",
    "nonnegative-gossip-replicas, 0.01",
    "words-sync-default, 0.01",
    "words-sync-replicas, 0.01",
    "words-async-default, 0.05",
    "words-async-replicas, 0.01",
    "words-gossip-default, 0.01",
    "words-gossip-replicas, 0.01"
  })
  void anyOtherRunGetsAsFarAsTheRelease(String name, double tolerance) throws IOException {
    double released = Double.parseDouble(lines(name, "objective.txt").get(0));

    assertThat(resume(name).finalObjective()).isLessThan(released + tolerance);
  }

  /** Checks that the run continues the stored trace, whose clock readings no new run repeats. */
  private static TrainingRun resume(String name) throws IOException {
    Estimator<?> estimator = SixthReleaseFits.estimator(name);
    ((ModeParams<?>) estimator).setResumeFrom(folder.resolve(name).toString());

    TrainingRun run = RunSummary.of(estimator.fit(SixthReleaseFits.rows(name))).run();

    assertThat(run.settings()).containsEntry("resumed", "yes");
    // Async evaluates its snapshots anew, and the release also counted true outputs as negatives.
    double tolerance = name.startsWith("words-async") ? 0.025 : 1e-5;
    List<TracePoint> beforeLast = run.trace().subList(0, run.trace().size() - 1);
    for (String line : lines(name, "trace.txt")) {
      String[] stored = line.split(" ", -1);
      assertThat(beforeLast)
          .anySatisfy(
              point -> {
                assertThat(point.seconds()).isEqualTo(Double.parseDouble(stored[0]));
                assertThat(point.objective())
                    .isCloseTo(Double.parseDouble(stored[1]), within(tolerance));
              });
    }
    return run;
  }

  private static List<String> lines(String name, String file) throws IOException {
    return Files.readAllLines(folder.resolve(name).resolve(file));
  }
}
