package dev.triptych.async.server;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.RequestHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import org.apache.spark.SecurityManager;
import org.apache.spark.SparkConf;
import scala.Option;

/**
 * Settings of a stand-alone server.
 *
 * @param conf Spark's settings of security and network, as {@link Endpoint} takes them; not copied
 * @param host where to listen, and what it is called in messages
 * @param port where to listen, 0 for any free one
 * @param maxShardBytes memory of all shards together
 * @param threads event loops
 */
public record ServerSettings(
    SparkConf conf, String host, int port, long maxShardBytes, int threads) {
  private static final String SECRET_FILE = "spark.authenticate.secret.file";

  public ServerSettings {
    if (port < 0 || port > 65_535) {
      throw new IllegalArgumentException("port must be between 0 and 65535, got " + port);
    }
    if (maxShardBytes < 1 || threads < 1) {
      throw new IllegalArgumentException(
          "memory and threads must be positive, got " + maxShardBytes + " and " + threads);
    }
  }

  /**
   * Opens the server's endpoint, beyond this machine only with a secret.
   *
   * @throws InvalidInputException if it cannot or must not listen there
   */
  Endpoint listen(String role, RequestHandler handler) {
    SparkConf secured = withSecretFromFile();
    checkSecret(secured);
    try {
      return secured.contains("spark.authenticate")
          ? Endpoint.open(role, threads, handler, secured, host, port)
          : Endpoint.openForUser(role, threads, handler, secured, host, port);
    } catch (Exception e) { // Netty throws its IOException past the compiler.
      throw cannotListen(host, port, e);
    }
  }

  /**
   * Checks the address and the secret.
   *
   * @throws InvalidInputException if the host is unknown, if {@code spark.authenticate} is on
   *     without a secret, or off on an address that others can reach
   */
  private void checkSecret(SparkConf conf) {
    InetAddress address;
    try {
      address = InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      throw InvalidInputException.of(e, "%s %s: no such host", Setting.HOST, host);
    }
    if (!conf.getBoolean("spark.authenticate", false)) {
      InvalidInputException.require(
          address.isLoopbackAddress(),
          "%s %s: other hosts can reach this address, so it needs spark.authenticate=true and a"
              + " secret (spark.authenticate.secret in --properties-file,"
              + " spark.authenticate.secret.file, or _SPARK_AUTH_SECRET in the environment)",
          Setting.HOST,
          host);
      return;
    }
    try {
      String unused =
          new SecurityManager(conf, Option.empty(), SecurityManager.$lessinit$greater$default$3())
              .getSecretKey();
    } catch (IllegalArgumentException e) {
      throw InvalidInputException.because("spark.authenticate is on, but there is no secret", e);
    }
  }

  /**
   * With {@code spark.authenticate.secret.file} the settings with the secret in it, as Spark on
   * Kubernetes reads it: the file's bytes in Base64. Spark itself reads such files nowhere else.
   *
   * @throws InvalidInputException if the file is empty or cannot be read
   */
  private SparkConf withSecretFromFile() {
    String file = conf.get(SECRET_FILE, "");
    if (file.isEmpty()) {
      return conf;
    }
    byte[] bytes;
    try {
      bytes = Files.readAllBytes(Path.of(file));
    } catch (IOException e) {
      throw new InvalidInputException(SECRET_FILE + ": cannot read " + file, e);
    }
    if (bytes.length == 0) {
      throw new InvalidInputException(SECRET_FILE + ": " + file + " is empty");
    }
    return conf.clone()
        .remove(SECRET_FILE)
        .set("spark.authenticate.secret", Base64.getEncoder().encodeToString(bytes));
  }

  /** One line that names the address, whatever the reason. */
  static InvalidInputException cannotListen(String host, int port, Exception failure) {
    return InvalidInputException.because("cannot listen on " + host + ":" + port, failure);
  }
}
