package dev.triptych.gossip.train;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.training.TrainingRun;
import dev.triptych.testing.ExecutorProcesses;
import dev.triptych.testing.SharedCluster;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Stored states and sums across executor processes, with Kryo and disk encryption. */
@Timeout(240)
@Tag("cluster")
class LargeStatesClusterIT {
  @Test
  @Tag("extended")
  void runResumesExactlyAndSurvivesAnExecutorLostBetweenSegments(@TempDir Path folder) {
    WideProblem problem = new WideProblem(4, 140_000, 4);
    TrainingRun local = problem.train(SparkSessions.localContext(), problem.inOneSegment());
    JavaSparkContext spark = SharedCluster.context(SharedCluster.SECURE);
    GossipSettings saving = problem.savingHalfway(folder.toString());
    assertThat(problem.train(spark, saving).weights()).isEqualTo(local.weights());
    assertThat(problem.train(spark, problem.resuming(folder.toString())).weights())
        .isEqualTo(local.weights());

    spark.hadoopConfiguration().set("fs.observed.impl", ObservedFileSystem.class.getName());
    String hidden = "observed://" + folder.resolve("driver-only");
    problem.train(spark, problem.savingHalfway(hidden));
    assertThat(problem.train(spark, problem.resuming(hidden)).weights()).isEqualTo(local.weights());

    TrainingRun disturbed = problem.train(spark, saving, ExecutorProcesses::killFirst);
    assertThat(disturbed.settings().get("membership")).contains("lost their state after update 2");
    assertThat(disturbed.finalObjective() / local.finalObjective()).isBetween(0.95, 1.05);
  }
}
