package dev.triptych.async.plugin;

import dev.triptych.async.server.ParameterServer;
import dev.triptych.spark.transport.Address;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.plugin.ExecutorPlugin;
import org.apache.spark.api.plugin.PluginContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The parameter server of an executor, which the plugin starts, or else a task. */
final class ExecutorServer implements ExecutorPlugin {
  private static final Logger LOG = LoggerFactory.getLogger(ExecutorServer.class);
  private static final long MAX_START_NANOS = 60_000_000_000L;
  private static final long POLL_NANOS = 20_000_000L;

  /** Spark kills an executor of its standalone master 10 s after it was told to end. */
  private static final Duration MAX_LEAVE = Duration.ofSeconds(8);

  private static @Nullable ParameterServer onDemand;

  // Null before the start and after the shutdown.
  private @Nullable ParameterServer server;

  /**
   * Starts a server from a task, unless one runs. It stays for later runs.
   *
   * @return its {@link ServerDirectory#entry}
   */
  static synchronized String startOnDemand() {
    if (onDemand == null) {
      ParameterServer started = ParameterServer.startInSpark();
      Runtime.getRuntime()
          .addShutdownHook(new Thread(() -> leave(started), "triptych-server-stop"));
      onDemand = started;
    }
    return ServerDirectory.entry(SparkEnv.get().executorId(), onDemand.address());
  }

  /**
   * Listens and registers on a thread of its own: in local mode the executor knows its host only
   * after its plugins are up, and an exception here would make Spark relaunch it for ever.
   */
  @Override
  public synchronized void init(PluginContext context, Map<String, String> extraConf) {
    // Spark takes the plugin's metrics over when this returns.
    server = new ParameterServer(context.metricRegistry());
    Thread starter = new Thread(() -> start(context), "triptych-server-start");
    starter.setDaemon(true);
    starter.start();
  }

  private void start(PluginContext context) {
    try {
      awaitHost();
      Address address = listen();
      if (address != null) {
        Object answer = context.ask(ServerDirectory.entry(context.executorID(), address));
        LOG.info("parameter server at {}: {}", address, answer);
      }
    } catch (Exception e) {
      LOG.error("no parameter server here", e);
    }
  }

  private static void awaitHost() throws TimeoutException {
    long deadline = System.nanoTime() + MAX_START_NANOS;
    while (System.nanoTime() < deadline) {
      SparkEnv env = SparkEnv.get();
      if (env != null && env.blockManager().blockManagerId() != null) {
        return;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    throw new TimeoutException("timed out waiting for the executor's host name");
  }

  private synchronized @Nullable Address listen() {
    if (server == null) {
      return null;
    }
    server.listenInSpark();
    return server.address();
  }

  /**
   * Spark stops the executor in an orderly way: at the end of the application, because it was idle,
   * or decommissioned. What its server has of a running training goes elsewhere first.
   */
  @Override
  public synchronized void shutdown() {
    if (server != null) {
      leave(server);
      server = null;
    }
  }

  private static void leave(ParameterServer server) {
    try {
      int left = server.leave(MAX_LEAVE);
      if (left > 0) {
        LOG.warn("{} shards are lost with this executor: no other server can take them", left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      server.close();
    }
  }
}
