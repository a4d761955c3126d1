package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.async.plugin.TriptychPlugin;
import dev.triptych.testing.ExecutorProcesses;
import dev.triptych.testing.ProblemLog;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What an operator sees of a run: the ports that it opens and the errors that it logs. */
@Tag("slow")
@Timeout(400)
class PortsAndLogsIT {
  private static final String PROBLEM =
      " --data synthetic:clicklog,rows=4000,features=300,nonzeros=10,seed=11 --lambda 1e-3"
          + " --workers 4 --epochs 3 --no-weights --out";
  private static final int BLOCK_MANAGER_PORT = 27_100;
  private static final int EXECUTOR_PORT = 27_200;
  private static final int DRIVER_PORT = 27_300;
  private static final int MAX_RETRIES = 16;

  @TempDir Path folder;

  private final Set<Integer> driverPorts = new ConcurrentSkipListSet<>();
  private final Set<Integer> executorPorts = new ConcurrentSkipListSet<>();

  @Test
  @EnabledOnOs(OS.LINUX)
  @Tag("cluster")
  @Tag("extended")
  void everyModeListensInItsRangeAndLogsNoError() throws IOException {
    Path executorLog = folder.resolve("executors.log");
    Map<String, String> conf =
        Map.of(
            "spark.plugins", TriptychPlugin.class.getName(),
            "spark.blockManager.port", "" + BLOCK_MANAGER_PORT,
            "spark.triptych.port", "" + EXECUTOR_PORT,
            "spark.triptych.driver.port", "" + DRIVER_PORT,
            "spark.executor.extraJavaOptions", executorOptions(executorLog));
    try (SparkSession unused = SparkSessions.localCluster(conf);
        ProblemLog driverLog = new ProblemLog()) {
      // The cluster's master and workers live in this process too.
      Set<Integer> ofSpark = ListeningPorts.of(ProcessHandle.current());

      CommandLineRun run =
          runWatchingPorts(
              "compare --master local-cluster[2,1,1024] --aggregation all-reduce"
                  + " --deployment executors --shards 2 --gossip-algorithm dpsgd,ad-psgd");

      assertThat(run.status()).as(run.err()).isZero();
      assertThat(CommandLineRun.runs(folder.resolve("out")).get("runs"))
          .extracting(each -> each.get("mode").asText())
          .containsExactlyInAnyOrder("sync", "async", "gossip", "gossip");
      driverPorts.removeAll(ofSpark);
      executorPorts.removeIf(port -> isIn(BLOCK_MANAGER_PORT, port));
      assertThat(driverPorts).isNotEmpty().allMatch(port -> isIn(DRIVER_PORT, port));
      // Two parameter servers, and a task beside each.
      assertThat(executorPorts).hasSizeGreaterThan(2).allMatch(port -> isIn(EXECUTOR_PORT, port));
      assertThat(driverLog.lines()).noneMatch(line -> line.startsWith("ERROR"));
      assertThat(Files.readAllLines(executorLog))
          .anyMatch(line -> line.startsWith("INFO"))
          .noneMatch(line -> line.startsWith("ERROR") && !line.contains("RECEIVED SIGNAL TERM"));
    }
  }

  /** The driver takes the only port, so the failure arises in a task. */
  @ParameterizedTest
  @ValueSource(strings = {"--mode sync --aggregation all-reduce", "--mode gossip"})
  void anExhaustedRangeIsReportedInOneLine(String mode) throws IOException {
    Map<String, String> conf =
        Map.of("spark.triptych.port", "" + EXECUTOR_PORT, "spark.port.maxRetries", "0");
    try (SparkSession unused = SparkSessions.local(conf)) {
      CommandLineRun run = run("train " + mode);

      assertThat(run.status()).as(run.err()).isEqualTo(2);
      assertThat(run.err().lines().filter(line -> line.startsWith("triptych:")))
          .singleElement()
          .asString()
          .contains("no free port from 27200 to 27200")
          .endsWith("raise spark.port.maxRetries or change spark.triptych.port");
    }
  }

  private CommandLineRun run(String command) {
    return CommandLineRun.of((command + PROBLEM).split(" "), folder.resolve("out").toString());
  }

  private CommandLineRun runWatchingPorts(String command) {
    AtomicBoolean running = new AtomicBoolean(true);
    CompletableFuture<Void> watching =
        CompletableFuture.runAsync(
            () -> {
              while (running.get()) {
                driverPorts.addAll(ListeningPorts.of(ProcessHandle.current()));
                for (ProcessHandle executor : ExecutorProcesses.running().values()) {
                  executorPorts.addAll(ListeningPorts.of(executor));
                }
                LockSupport.parkNanos(20_000_000);
              }
            });
    try {
      return run(command);
    } finally {
      running.set(false);
      watching.join();
    }
  }

  private static boolean isIn(int first, int port) {
    return port >= first && port <= first + MAX_RETRIES;
  }

  /** Makes the executors append to one log, with no logger turned off. */
  private String executorOptions(Path log) throws IOException {
    String properties =
        """
        rootLogger.level = info
        rootLogger.appenderRef.file.ref = file
        appender.file.type = File
        appender.file.name = file
        appender.file.fileName = %s
        appender.file.layout.type = PatternLayout
        appender.file.layout.pattern = %%p %%c{1}: %%m%%n
        """
            .formatted(log);
    Path file = Files.writeString(folder.resolve("log4j2.properties"), properties);
    return SparkSessions.javaOptions()
        + " -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dlog4j2.configurationFile="
        + file;
  }
}
