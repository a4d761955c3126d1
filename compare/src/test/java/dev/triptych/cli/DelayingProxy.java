package dev.triptych.cli;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Adds latency to the connections to a port of this host. */
final class DelayingProxy implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final Duration latency;

  DelayingProxy(int port, Duration latency) throws IOException {
    this.latency = latency;
    Future<?> unused = threads.submit(() -> accept(port));
  }

  String address() {
    return listener.getInetAddress().getHostAddress() + ":" + listener.getLocalPort();
  }

  private Void accept(int port) throws IOException {
    while (true) {
      Socket near = listener.accept();
      Socket far = new Socket(listener.getInetAddress(), port);
      sockets.addAll(List.of(near, far));
      Future<?> unused = threads.submit(() -> forward(near, far));
      unused = threads.submit(() -> forward(far, near));
    }
  }

  private Void forward(Socket from, Socket to) throws IOException, InterruptedException {
    byte[] buffer = new byte[1 << 16];
    try (from;
        to) {
      to.setTcpNoDelay(true);
      for (int n; (n = from.getInputStream().read(buffer)) >= 0; ) {
        Thread.sleep(latency.toMillis());
        to.getOutputStream().write(buffer, 0, n);
      }
    }
    return null;
  }

  @Override
  public void close() throws IOException {
    listener.close();
    for (Socket socket : sockets) {
      socket.close();
    }
    threads.shutdownNow();
  }
}
