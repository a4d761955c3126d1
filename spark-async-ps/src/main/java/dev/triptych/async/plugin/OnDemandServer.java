package dev.triptych.async.plugin;

import dev.triptych.async.server.ParameterServer;
import org.apache.spark.SparkEnv;
import org.jspecify.annotations.Nullable;

/** The parameter server that a task starts in its executor. It stays for later runs. */
final class OnDemandServer {

  private static @Nullable ParameterServer server;

  private OnDemandServer() {}

  /** Starts the server unless it runs, and returns its {@link ServerDirectory#entry}. */
  static synchronized String entry() {
    if (server == null) {
      ParameterServer started =
          ParameterServer.start("parameter server", ExecutorServer.EVENT_LOOPS);
      Runtime.getRuntime()
          .addShutdownHook(new Thread(() -> ExecutorServer.leave(started), "triptych-server-stop"));
      server = started;
    }
    return ServerDirectory.entry(SparkEnv.get().executorId(), server.address());
  }
}
