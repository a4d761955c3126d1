package dev.triptych.cli;

import dev.triptych.core.virtual.Costs;
import dev.triptych.spark.transport.PortRange;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.jspecify.annotations.Nullable;

/**
 * Latency and bandwidth between the driver's host and an executor's: a plain socket, since Spark's
 * own part of a message is measured by itself.
 */
final class NetworkProbe {
  private static final int PINGS = 50;
  private static final int BYTES = 16 << 20;
  private static final int CONNECT_MILLIS = 10_000;
  private static final int READ_MILLIS = 60_000;

  private NetworkProbe() {}

  /**
   * Null where all run on the driver's host, or nobody can reach it.
   *
   * @param hosts of the workers
   */
  static Costs.@Nullable Network run(JavaSparkContext spark, List<String> hosts)
      throws IOException {
    String here = spark.getConf().get("spark.driver.host", "localhost");
    if (hosts.stream().allMatch(here::equals)) {
      return null;
    }
    int numHosts = (int) hosts.stream().distinct().count();
    InetAddress local =
        InetAddress.getByName(spark.getConf().get("spark.driver.bindAddress", here));
    try (ServerSocket server =
        PortRange.ofDriver(spark.getConf())
            .bind(
                "network probe",
                local.getHostAddress(),
                port -> new ServerSocket(port, 1, local))) {
      server.setSoTimeout(CONNECT_MILLIS);
      CompletableFuture<Void> echo = CompletableFuture.runAsync(() -> echo(server));
      int port = server.getLocalPort();
      double[] found = spark.parallelize(List.of(0), 1).map(task -> ask(here, port)).first();
      if (found.length == 0) {
        return null;
      }
      echo.join();
      return new Costs.Network(found[0], found[1], Math.max(1, hosts.size() / numHosts));
    }
  }

  /** Where Spark has the worker of each part of the data. */
  static List<String> hosts(JavaRDD<?> data) {
    return data.mapPartitions(
            part -> List.of(SparkEnv.get().blockManager().blockManagerId().host()).iterator())
        .collect();
  }

  private static void echo(ServerSocket server) {
    try (Socket socket = server.accept()) {
      socket.setSoTimeout(READ_MILLIS);
      socket.setTcpNoDelay(true);
      DataInputStream in = new DataInputStream(socket.getInputStream());
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      for (int k = 0; k < PINGS; k++) {
        out.writeByte(in.readByte());
      }
      for (int k = 0; k < 2; k++) {
        in.readFully(new byte[BYTES]);
        out.writeByte(0);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Seconds of the fastest ping, one way, and bytes a second; nothing without a connection. */
  private static double[] ask(String host, int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(host, port), CONNECT_MILLIS);
      socket.setSoTimeout(READ_MILLIS);
      socket.setTcpNoDelay(true);
      DataInputStream in = new DataInputStream(socket.getInputStream());
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      long fastest = Long.MAX_VALUE;
      for (int k = 0; k < PINGS; k++) {
        long began = System.nanoTime();
        out.writeByte(0);
        byte unused = in.readByte();
        fastest = Math.min(fastest, System.nanoTime() - began);
      }
      double seconds = 0;
      for (int k = 0; k < 2; k++) { // the first one lets TCP find its window
        long began = System.nanoTime();
        out.write(new byte[BYTES]);
        byte unused = in.readByte();
        seconds = (System.nanoTime() - began - fastest) / 1e9;
      }
      return new double[] {fastest / 2e9, BYTES / seconds};
    } catch (IOException e) {
      return new double[0];
    }
  }
}
