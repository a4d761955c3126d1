package dev.triptych.spark.transport;

import java.util.Collection;
import java.util.List;
import org.apache.spark.network.TransportContext;
import org.apache.spark.network.server.TransportServer;
import org.apache.spark.network.server.TransportServerBootstrap;
import org.apache.spark.network.util.TransportConf;
import org.jspecify.annotations.Nullable;

/** The listening socket of an endpoint that serves requests. */
final class Listener implements AutoCloseable {
  /**
   * What to serve, and where.
   *
   * @param advertisedHost what peers are told
   * @param range null to listen on {@code port}
   */
  record Settings(
      RequestHandler handler,
      String advertisedHost,
      String bindHost,
      @Nullable PortRange range,
      int port) {}

  private final RequestServer requests;
  private final TransportContext context;
  private final TransportServer server;
  private final Address address;

  Listener(
      String role,
      Settings settings,
      RequestServer requests,
      TransportConf transport,
      List<TransportServerBootstrap> bootstraps) {
    this.requests = requests;
    this.context = new TransportContext(transport, requests);
    String host = settings.bindHost();
    PortRange range = settings.range();
    try {
      // Netty throws the IOException of a port in use without declaring it.
      this.server =
          range == null
              ? context.createServer(host, settings.port(), bootstraps)
              : range.bind(role, host, port -> context.createServer(host, port, bootstraps));
    } catch (Exception e) {
      context.close();
      throw e;
    }
    this.address = new Address(settings.advertisedHost(), server.getPort());
  }

  Address address() {
    return address;
  }

  Collection<Connection> connections() {
    return requests.connections();
  }

  /** Closes the port, and all connections at once. */
  @Override
  public void close() {
    server.close();
    context.close();
  }
}
