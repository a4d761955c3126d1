package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.server.HealthServer;
import dev.triptych.async.server.ParameterServer;
import dev.triptych.async.server.ServerSettings;
import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.transport.Address;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkConf;
import org.apache.spark.network.util.JavaUtils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A parameter server in a process of its own; runs until it is told to stop. */
@Command(
    name = "server",
    description = "Start a standalone parameter server, for --deployment standalone.")
final class ServerCommand extends Subcommand {
  /** Kubernetes kills after 30 s unless told otherwise. */
  private static final Duration MAX_STOP = Duration.ofSeconds(20);

  private static final long MIN_STOP_NANOS = TimeUnit.SECONDS.toNanos(1);

  @Option(
      names = "--host",
      description =
          "Bind address; non-loopback addresses require spark.authenticate (default:"
              + " ${DEFAULT-VALUE}).")
  String host = "127.0.0.1";

  @Option(
      names = "--port",
      description = "Port to listen on; 0 for any free port (default: ${DEFAULT-VALUE}).")
  int port = 7171;

  @Option(
      names = "--memory",
      paramLabel = "SIZE",
      converter = ByteSize.class,
      description =
          "Memory limit for the parameters of all runs, such as 512m or 4g (default: half"
              + " the heap).")
  @Nullable Long memory;

  @Option(
      names = "--threads",
      description = "Number of network event-loop threads (default: ${DEFAULT-VALUE}).")
  int threads = 2;

  @Option(
      names = "--health-port",
      paramLabel = "PORT",
      description =
          "HTTP port for /healthz, /readyz and /metrics; 0 for any free port (default:"
              + " disabled).")
  @Nullable Integer healthPort;

  @Option(
      names = "--snapshot-dir",
      paramLabel = "DIR",
      description =
          "Save shards here on shutdown and restore them on startup (default: shards"
              + " migrate to their runs' other servers; runs with no other server fail).")
  @Nullable Path snapshotDir;

  @Mixin SparkConfOptions settings = new SparkConfOptions();

  /** Reads sizes as Spark does. */
  static final class ByteSize implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      return JavaUtils.byteStringAsBytes(text);
    }
  }

  @Override
  public Integer call() throws InterruptedException {
    SparkConf conf = settings.conf();
    requirePort("--port", port);
    require(threads >= 1, "--threads: expected at least 1, got %d", threads);
    long heap = Runtime.getRuntime().maxMemory();
    long maxShardBytes = memory == null ? heap / 2 : memory;
    require(
        maxShardBytes > 0 && maxShardBytes <= heap,
        "--memory: this process has a heap of %d MB (TRIPTYCH_JAVA_OPTS=-Xmx…)",
        heap >> 20);
    Integer health = healthPort;
    if (health != null) {
      requirePort("--health-port", health);
    }
    ServerSettings serverSettings = new ServerSettings(conf, host, port, maxShardBytes, threads);
    try (ParameterServer server = ParameterServer.start(serverSettings, snapshotDir)) {
      if (snapshotDir != null && server.numShards() > 0) {
        out().println("restored %d shards from %s".formatted(server.numShards(), snapshotDir));
      }
      try (HealthServer healthServer =
          health == null ? null : HealthServer.start(server, host, health)) {
        if (healthServer != null) {
          out().println("health at http://" + new Address(host, healthServer.port()) + "/healthz");
        }
        return serve(server);
      } catch (InvalidInputException e) {
        // Restoring has deleted the files, which the next attempt to start needs.
        boolean unused = server.stop(snapshotDir, MAX_STOP);
        throw e;
      }
    }
  }

  private static void requirePort(String option, int port) {
    require(port >= 0 && port <= 65_535, "%s: expected 0 to 65535, got %d", option, port);
  }

  /** Until the JVM is told to end, by SIGTERM or SIGINT. */
  private int serve(ParameterServer server) throws InterruptedException {
    CountDownLatch ended = new CountDownLatch(1);
    Thread hook = new Thread(() -> stop(server, ended), "triptych-stop");
    Runtime.getRuntime().addShutdownHook(hook);
    out().println("parameter server listening on " + server.address());
    ended.await();
    return ExitStatus.OK;
  }

  private void stop(ParameterServer server, CountDownLatch ended) {
    int status = ExitStatus.OK;
    try {
      out().println("stopping");
      long deadline = System.nanoTime() + MAX_STOP.toNanos();
      if (snapshotDir == null) {
        int left = server.leave(MAX_STOP);
        if (left > 0) {
          out().println("%d shards are lost: no other server can take them".formatted(left));
        }
      }
      Duration rest = Duration.ofNanos(Math.max(MIN_STOP_NANOS, deadline - System.nanoTime()));
      if (server.stop(snapshotDir, rest)) {
        out().println("stopped");
      } else if (snapshotDir != null) {
        status = ExitStatus.INTERNAL_ERROR;
        Triptych.complain(
            err(),
            "not every shard was saved to %s: writing failed or took over %d s"
                .formatted(snapshotDir, MAX_STOP.toSeconds()));
      } else {
        out().println("stopped, but a shard was still busy after " + MAX_STOP.toSeconds() + " s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      server.close();
      ended.countDown();
      // What the signal would make it 143 otherwise.
      Runtime.getRuntime().halt(status);
    }
  }
}
