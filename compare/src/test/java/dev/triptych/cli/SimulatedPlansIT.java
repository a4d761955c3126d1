package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import dev.triptych.core.training.LinkBytes;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.virtual.Costs;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The simulator runs the plans of a cluster: replicas, and servers in the executors. */
@Tag("slow")
class SimulatedPlansIT {
  private static final String CLICKS =
      " --data synthetic:clicklog,rows=4000,features=600,nonzeros=10,test=0 --no-control ";

  @TempDir Path folder;
  private int numRuns;

  private Path run(String command) {
    Path out = folder.resolve("run" + numRuns++);
    CommandLineRun run = CommandLineRun.of((command + " --out " + out).split(" +"));
    assertThat(run.status()).as(run.err()).isZero();
    return out;
  }

  private static long counter(JsonNode run, String name) {
    return run.get("counters").get(name).asLong();
  }

  @Test
  void simulatedReplicasSendAndLearnWhatRealOnesDo() throws IOException {
    String options =
        CLICKS
            + "--master local[2] --problem fm --model-replicas 2 --no-whole-fits --seeds 1 --best-effort-only --no-weights";
    Path real = run("compare" + options);
    Path simulated = run("simulate --no-calibrate" + options);

    for (String mode : List.of("sync", "async", "gossip")) {
      JsonNode expected = CommandLineRun.run(real, mode);
      JsonNode actual = CommandLineRun.run(simulated, mode);
      assertThat(actual.at("/settings/" + LocalSteps.COUNT))
          .isEqualTo(expected.at("/settings/" + LocalSteps.COUNT));
      assertThat(actual.at("/trace/1/epochs")).isEqualTo(expected.at("/trace/1/epochs"));
      assertThat(actual.at("/trace/1/bytes").asDouble())
          .as(mode)
          .isPositive()
          .isCloseTo(
              expected.at("/trace/1/bytes").asDouble(),
              withinPercentage(mode.equals("async") ? 15 : 1));
      assertThat(actual.at("/trace/1/objective").asDouble())
          .as(mode)
          .isCloseTo(
              expected.at("/trace/1/objective").asDouble(),
              within(mode.equals("async") ? 0.02 : 1e-6));
      assertThat(counter(actual, LinkBytes.TOTAL))
          .isGreaterThanOrEqualTo(actual.get("bytesSent").asLong());
    }
  }

  /** Synchronous tasks also send weights to the driver for validation, which must not count. */
  @Test
  @Tag("extended")
  @Tag("cluster")
  void simulatedTrafficIsThatBetweenRealExecutors() throws IOException {
    String options =
        CLICKS + "--problem fm --model-replicas 2 --no-whole-fits --seeds 1 --best-effort-only";
    Path real = folder.resolve("real");
    try (SparkSession spark =
        SparkSessions.localCluster(Map.of("spark.triptych.linkGbps", "1e-5"))) {
      await().atMost(Duration.ofSeconds(90)).until(() -> TaskSlots.now(spark.sparkContext()) == 2);
      Comparison.run(spark, options.strip()).save(real);
    }
    Path simulated = run("simulate --no-calibrate --conf spark.triptych.linkGbps=1e-5" + options);

    assertThat(CommandLineRun.run(real, "async").get("plan").toString())
        .contains("with backups in the executors");
    for (String mode : List.of("sync", "async", "gossip")) {
      assertThat(bytesPerEpoch(CommandLineRun.run(simulated, mode)))
          .as(mode)
          .isCloseTo(bytesPerEpoch(CommandLineRun.run(real, mode)), withinPercentage(20));
    }
  }

  private static double bytesPerEpoch(JsonNode run) {
    JsonNode trace = run.get("trace");
    return (double) counter(run, LinkBytes.TOTAL)
        / trace.get(trace.size() - 1).get("epochs").asDouble();
  }

  @Test
  void adviceForFewerReplicasHasTheirNumberInItsCommands() {
    CommandLineRun run =
        CommandLineRun.of(
            ("advise --no-calibrate --modes async --model-replicas 8 --network 1Mbit,1ms" + CLICKS)
                .split(" +"));

    assertThat(run.out())
        .as(run.err())
        .contains("2 workers are faster than 8", "--model-replicas 2", "numReplicas=2");
  }

  @Test
  void aSlowLinkMovesTheServersToTheExecutors() throws IOException {
    String command =
        "simulate --no-calibrate --modes async --model-replicas 4 --epochs 3 --network 0.1Mbit,0ms"
            + CLICKS;
    JsonNode central = CommandLineRun.run(run(command), "async");
    JsonNode spread =
        CommandLineRun.run(run(command + "--conf spark.triptych.linkGbps=0.0001"), "async");

    assertThat(central.get("plan").toString()).contains("1 shard in the driver");
    assertThat(counter(central, LinkBytes.DRIVER)).isEqualTo(counter(central, LinkBytes.BUSIEST));
    assertThat(spread.get("plan").toString()).contains("4 shards with backups in the executors");
    assertThat(counter(spread, LinkBytes.DRIVER)).isZero();
    assertThat((double) counter(spread, LinkBytes.TOTAL))
        .as("a quarter stays within its executor, and the backups get the pushes")
        .isBetween(0.9 * spread.get("bytesSent").asLong(), 1.2 * spread.get("bytesSent").asLong());
    assertThat(spread.get("trainSeconds").asDouble())
        .isLessThan(0.7 * central.get("trainSeconds").asDouble());
    assertThat(spread.get("finalObjective").asDouble())
        .isCloseTo(central.get("finalObjective").asDouble(), withinPercentage(1));
  }

  @Test
  void replicasTakeOverTheRowsOfAStraggler() throws IOException {
    Costs usual = Measurement.USUAL;
    Costs slowCores =
        new Costs(
            new Costs.Compute(0, 1e-4, usual.compute().scatter()),
            usual.software(),
            usual.network());
    Path costs =
        Files.writeString(folder.resolve("costs.yaml"), CostsFile.text(slowCores, "a test"));
    Path out =
        run(
            "simulate --modes async --model-replicas 4 --lambda 1e-3 --costs "
                + costs
                + CLICKS.replace("--no-control", ""));
    JsonNode file = CommandLineRun.runs(out);

    double even = file.at("/verdict/contests/0/entries/0/seconds").asDouble();
    assertThat(file.at("/verdict/contests/1/slowed").asBoolean()).isTrue();
    assertThat(file.at("/verdict/contests/1/entries/0/seconds").asDouble() / even)
        .isBetween(0.5, 1.25 * 4 / (3 + 0.2));
    assertThat(counter(file.at("/runs/1"), "stolenSteps")).isPositive();
  }
}
