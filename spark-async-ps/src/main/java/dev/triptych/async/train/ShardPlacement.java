package dev.triptych.async.train;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.transport.Address;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Where the shards of a run are when it begins, and where they may move.
 *
 * @param shards S ≥ 1
 * @param addresses of the server processes of {@link Deployment#STANDALONE}, else none
 * @param spares server processes that need not be there yet: they get shards and backups when they
 *     come
 * @param isPlanned whether the planner chooses the shards and their deployment. The run then starts
 *     again if it loses a shard
 * @param minServers how many servers in executors the run waits for
 * @param avoided executors that get no shard or backup while enough others have a server
 */
public record ShardPlacement(
    int shards,
    Deployment deployment,
    List<Address> addresses,
    List<Address> spares,
    boolean isPlanned,
    int minServers,
    Set<String> avoided) {

  /** Creates a placement that the user has chosen. */
  public ShardPlacement(
      int shards, Deployment deployment, List<Address> addresses, List<Address> spares) {
    this(shards, deployment, addresses, spares, false, 1, Set.of());
  }

  public ShardPlacement {
    addresses = List.copyOf(addresses);
    spares = List.copyOf(spares);
    avoided = Set.copyOf(avoided);
    require(
        addresses.isEmpty() != (deployment == Deployment.STANDALONE),
        "%s with servers at %s",
        deployment,
        addresses);
    require(shards >= 1, "shards must be at least 1, got %d", shards);
  }

  /** Returns the default, which is one shard in the driver until a plan replaces it. */
  public static ShardPlacement planned() {
    return planned(1, Deployment.DRIVER, 1, Set.of());
  }

  /** Returns the placement of a plan, whose shards need the memory of so many servers. */
  public static ShardPlacement planned(
      int shards, Deployment deployment, int minServers, Set<String> avoided) {
    return new ShardPlacement(shards, deployment, List.of(), List.of(), true, minServers, avoided);
  }

  /**
   * Reads {@code host:port,host:port}.
   *
   * @throws InvalidInputException naming the address that is none, or is named twice
   */
  public static List<Address> parseAddresses(String option, String list) {
    List<Address> addresses = new ArrayList<>();
    for (String text : list.split(",", -1)) {
      Address address;
      try {
        address = Address.parse(text.strip());
      } catch (IllegalArgumentException e) {
        throw InvalidInputException.at(
            option, "expected host:port, such as 127.0.0.1:7171", text.strip());
      }
      require(!addresses.contains(address), "%s: %s is named twice", option, address);
      addresses.add(address);
    }
    return addresses;
  }
}
