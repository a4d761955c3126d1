package dev.triptych.spark.transport;

import dev.triptych.core.InvalidInputException;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.apache.spark.network.client.TransportClientBootstrap;
import org.apache.spark.network.crypto.AuthClientBootstrap;
import org.apache.spark.network.sasl.SecretKeyHolder;
import org.apache.spark.network.util.TransportConf;
import org.jspecify.annotations.Nullable;

/**
 * The generated secret of a server on the loopback interface, which all users of a machine can
 * reach. The owner's processes find it in a file that only they can read, {@code
 * ~/.triptych/servers/PORT-PID}.
 */
final class LocalSecret implements SecretKeyHolder {
  private static final String USER = "triptych";

  private final String key;
  private volatile @Nullable Path file;

  private LocalSecret(String key) {
    this.key = key;
  }

  static LocalSecret generate() {
    return new LocalSecret(UUID.randomUUID().toString());
  }

  /** Authenticates to this user's servers, and leaves other connections as they are. */
  static TransportClientBootstrap presenting(TransportConf conf) {
    return (client, channel) -> {
      LocalSecret secret = of(channel.remoteAddress());
      if (secret != null) {
        new AuthClientBootstrap(conf, USER, secret).doBootstrap(client, channel);
      }
    };
  }

  /** Returns the secret of this user's running server at an address, or null if there is none. */
  private static @Nullable LocalSecret of(SocketAddress peer) {
    if (!(peer instanceof InetSocketAddress socket) || !socket.getAddress().isLoopbackAddress()) {
      return null;
    }
    for (File other : files()) {
      if (other.getName().startsWith(socket.getPort() + "-") && isAlive(other)) {
        try {
          return new LocalSecret(Files.readString(other.toPath()));
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
    return null;
  }

  /** Lets this user's processes connect to a port, and deletes the files of killed servers. */
  void publish(int port) {
    files().stream().filter(other -> !isAlive(other)).forEach(File::delete);
    Path named = folder().resolve(port + "-" + ProcessHandle.current().pid());
    Path source = file;
    try {
      if (source == null) {
        // Only the owner can read a temporary file.
        source = Files.createTempFile(Files.createDirectories(folder()), null, null);
        Files.writeString(source, key);
      }
      file = Files.move(source, named, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw InvalidInputException.because(
          "set spark.authenticate, because the server's secret cannot be saved in " + folder(), e);
    }
  }

  void withdraw() {
    Path published = file;
    boolean unused = published != null && published.toFile().delete();
  }

  private static Path folder() {
    return Path.of(System.getProperty("user.home"), ".triptych", "servers");
  }

  private static List<File> files() {
    File[] files = folder().toFile().listFiles(file -> file.getName().matches("\\d+-\\d{1,18}"));
    return files == null ? List.of() : Arrays.asList(files);
  }

  private static boolean isAlive(File file) {
    String pid = file.getName().substring(file.getName().indexOf('-') + 1);
    return ProcessHandle.of(Long.parseLong(pid)).isPresent();
  }

  @Override
  public String getSaslUser(String appId) {
    return USER;
  }

  @Override
  public String getSecretKey(String appId) {
    return key;
  }
}
