package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.condition.OS.LINUX;

import dev.triptych.async.client.DriverClient;
import dev.triptych.async.client.RunLocation;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.testing.JavaProcess;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.spark.SparkConf;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.io.TempDir;

/** Stops and restarts {@code server --snapshot-dir}, as Kubernetes does when it moves a pod. */
@Tag("extended")
@Timeout(300)
@Tag("cluster")
class ServerRestartIT {
  private static final Duration LONG = Duration.ofMinutes(2);
  private static final Duration OUTAGE = Duration.ofSeconds(7);
  private static final String TRAIN =
      "train --modes async --data synthetic:clicklog,rows=800,features=40,nonzeros=5,seed=3"
          + " --workers 2 --epochs 5 --batch 10 --step-size 0.1 --consistency bsp"
          + " --master local[4] --max-wait 100s";

  @TempDir Path folder;

  @Test
  @EnabledOnOs(value = LINUX, disabledReason = "needs a second loopback address")
  void trainingWaitsForAServerThatReturnsAtANewAddressBehindTheSameName() throws Exception {
    Path hosts = folder.resolve("hosts");
    Files.writeString(hosts, "127.0.0.1 localhost ps-0\n");
    String shards = folder.resolve("shards").toString();
    try (ServerProcess before = ServerProcess.start("--snapshot-dir", shards);
        JavaProcess driver =
            JavaProcess.of("driver", Triptych.class.getName())
                .jvmOptions("-Xmx768m", "-Djdk.net.hosts.file=" + hosts, "-Dsun.net.inetaddr.ttl=1")
                .environment("SPARK_LOCAL_HOSTNAME", "localhost")
                .arguments(
                    train("moved", " --compute-delay 20ms --servers ps-0:" + before.place().port()))
                .start()) {
      Awaitility.await()
          .atMost(LONG)
          .failFast(() -> assertThat(driver.isAlive()).as(driver.output()).isTrue())
          .until(() -> before.metric("triptych_server_updates") >= 50);
      before.process().terminate();
      assertThat(before.process().awaitExit(LONG)).isZero();
      Files.writeString(hosts, "127.0.0.1 localhost\n127.0.0.2 ps-0\n");
      Thread.sleep(OUTAGE.toMillis());

      try (ServerProcess after =
          ServerProcess.start(
              before.place().port(), Map.of(), "--host", "127.0.0.2", "--snapshot-dir", shards)) {
        assertThat(after.process().output()).contains("restored 1 shards");
        assertThat(driver.awaitExit(LONG)).as(driver.output()).isZero();
      }
    }
    CommandLineRun undisturbed = CommandLineRun.of(train("undisturbed", ""));
    assertThat(undisturbed.status()).as(undisturbed.err()).isZero();
    assertThat(weights("moved")).hasSize(40).containsExactly(weights("undisturbed"));
  }

  @Test
  void aSnapshotThatCannotBeWrittenIsAnError() throws Exception {
    Path shards = folder.resolve("shards");
    try (ServerProcess server = ServerProcess.start("--snapshot-dir", shards.toString());
        Endpoint endpoint =
            Endpoint.open("test", 1, (in, reply) -> {}, new SparkConf(false), "127.0.0.1", 0)) {
      RunLocation run = new RunLocation(7, 5, List.of(server.place()), null, null);
      new DriverClient(endpoint, run, LONG).open(StandaloneServersIT.twoWorkers(5));
      Files.deleteIfExists(shards);
      Files.createFile(shards);

      server.process().terminate();

      assertThat(server.process().awaitExit(LONG)).isEqualTo(ExitStatus.INTERNAL_ERROR);
      assertThat(server.process().output()).contains("not every shard was saved to " + shards);
    }
  }

  @Test
  @Timeout(20)
  void aSnapshotDirectoryThatCannotBeWrittenIsRefusedAtStartup() throws Exception {
    Path shards = Files.createFile(folder.resolve("file")).resolve("shards");
    CommandLineRun run =
        CommandLineRun.of("server", "--port", "0", "--snapshot-dir", shards.toString());
    assertThat(run.err()).hasLineCount(1).contains("--snapshot-dir: cannot write to " + shards);
    assertThat(run.status()).isEqualTo(ExitStatus.BAD_INPUT);
  }

  private String[] train(String name, String options) {
    return (TRAIN + options + " --out " + folder.resolve(name)).split(" ");
  }

  private double[] weights(String name) {
    SparkSessions.local();
    Path model = folder.resolve(name).resolve("weights").resolve("async");
    return LogisticRegressionModel.load(model.toString()).coefficients().toArray();
  }
}
