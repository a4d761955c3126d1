package dev.triptych.spark.allreduce;

import dev.triptych.spark.transport.Address;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** Forwards one loopback connection to a server and records what the client sends. */
final class RecordingProxy implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  private final ByteArrayOutputStream sent = new ByteArrayOutputStream();

  RecordingProxy(Address target) throws IOException {
    start(
        () -> {
          try (Socket client = listener.accept();
              Socket server = new Socket(target.host(), target.port())) {
            start(() -> copy(server, client, new ByteArrayOutputStream()));
            copy(client, server, sent);
          }
        });
  }

  Address address() {
    return new Address(listener.getInetAddress().getHostAddress(), listener.getLocalPort());
  }

  /** Returns the bytes so far, one per character. */
  String sent() {
    return sent.toString(StandardCharsets.ISO_8859_1);
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }

  private static void copy(Socket from, Socket to, ByteArrayOutputStream record)
      throws IOException {
    byte[] buffer = new byte[1 << 16];
    for (int length; (length = from.getInputStream().read(buffer)) >= 0; ) {
      record.write(buffer, 0, length);
      to.getOutputStream().write(buffer, 0, length);
    }
    to.shutdownOutput();
  }

  private static void start(Pump pump) {
    Thread thread =
        new Thread(
            () -> {
              try {
                pump.run();
              } catch (IOException e) {
                // One side has closed.
              }
            },
            "recording-proxy");
    thread.setDaemon(true);
    thread.start();
  }

  private interface Pump {
    void run() throws IOException;
  }
}
