package dev.triptych.gossip.train;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.testing.JavaProcess;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Default gossip with four nodes and 2^20 features, in a JVM with a small heap. */
@Tag("cluster")
@Tag("extended")
class GossipHeapIT {
  @Test
  void trainsSavesAndResumesIn800Megabytes(@TempDir Path folder) throws InterruptedException {
    try (JavaProcess process =
        JavaProcess.of("gossip-heap", GossipHeapIT.class.getName())
            .jvmOptions("-Xmx800m", "-XX:+UseG1GC", "-XX:+ExitOnOutOfMemoryError")
            .arguments(folder.toString())
            .start()) {
      assertThat(process.awaitExit(Duration.ofMinutes(3))).as(process.output()).isZero();
    }
  }

  public static void main(String[] args) {
    WideProblem problem = new WideProblem(4, 1 << 20, 12);
    try (JavaSparkContext spark = SparkSessions.localContext()) {
      int whole = Arrays.hashCode(problem.train(spark, problem.inOneSegment()).weights());
      problem.train(spark, problem.savingHalfway(args[0]));
      assertThat(Arrays.hashCode(problem.train(spark, problem.resuming(args[0])).weights()))
          .isEqualTo(whole);
    }
  }
}
