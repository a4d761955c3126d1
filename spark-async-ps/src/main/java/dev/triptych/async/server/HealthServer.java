package dev.triptych.async.server;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.triptych.core.InvalidInputException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutorService;
import org.apache.spark.util.ThreadUtils;

/**
 * How a stand-alone server is, over HTTP, for Kubernetes and Prometheus: {@code /healthz} is 200
 * while every shard is served, {@code /readyz} while new runs are taken, else 503; {@code /metrics}
 * is Prometheus text. Takes GET and HEAD only, reads no body and tells no weights.
 */
public final class HealthServer implements AutoCloseable {
  private final HttpServer http;
  private final ExecutorService executor;

  private HealthServer(HttpServer http, ExecutorService executor) {
    this.http = http;
    this.executor = executor;
  }

  /**
   * Answers for {@code server}.
   *
   * @param port 0 for any free one
   * @throws InvalidInputException if it cannot listen there
   */
  public static HealthServer start(ParameterServer server, String host, int port) {
    HttpServer http;
    try {
      http = HttpServer.create(new InetSocketAddress(host, port), 0);
    } catch (IOException e) {
      throw ServerSettings.cannotListen(host, port, e);
    }
    ExecutorService executor = ThreadUtils.newDaemonFixedThreadPool(2, "triptych-health");
    http.setExecutor(executor);
    http.createContext("/", exchange -> answer(exchange, server));
    http.start();
    return new HealthServer(http, executor);
  }

  /** Where it listens. */
  public int port() {
    return http.getAddress().getPort();
  }

  private static void answer(HttpExchange exchange, ParameterServer server) throws IOException {
    switch (exchange.getRequestURI().getPath()) {
      case "/healthz" -> probe(exchange, server.isHealthy());
      case "/readyz" -> probe(exchange, server.isReady());
      case "/metrics" ->
          answer(exchange, 200, PrometheusText.CONTENT_TYPE, server.metricsInWords());
      default -> answer(exchange, 404, "text/plain", "");
    }
  }

  private static void probe(HttpExchange exchange, boolean isGood) throws IOException {
    answer(exchange, isGood ? 200 : 503, "text/plain", isGood ? "ok\n" : "no\n");
  }

  private static void answer(HttpExchange exchange, int status, String contentType, String body)
      throws IOException {
    boolean isGet = exchange.getRequestMethod().equals("GET");
    boolean isKnown = isGet || exchange.getRequestMethod().equals("HEAD");
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    boolean hasBody = isGet && bytes.length > 0;
    try (exchange) {
      exchange.getResponseHeaders().set("Content-Type", contentType);
      exchange.sendResponseHeaders(isKnown ? status : 405, hasBody ? bytes.length : -1);
      if (hasBody) {
        exchange.getResponseBody().write(bytes);
      }
    }
  }

  @Override
  public void close() {
    http.stop(0);
    executor.shutdownNow();
  }
}
