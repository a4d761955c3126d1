package dev.triptych.async.client;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.ShardRequest;
import dev.triptych.spark.transport.Address;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The servers that Spark runs in this process. Its workers pass them messages as objects. */
public final class LocalServers {
  private static final Map<Address, Server> SERVERS = new ConcurrentHashMap<>();

  /** Takes a request whose arrays never change, and answers as it would over a socket. */
  public interface Server {
    CompletableFuture<Answer> call(ShardRequest request);
  }

  private LocalServers() {}

  public static void add(Address address, Server server) {
    SERVERS.put(address, server);
  }

  public static void remove(Address address) {
    SERVERS.remove(address);
  }

  static @Nullable Server at(Address address) {
    return SERVERS.get(address);
  }
}
