package dev.triptych.async.client;

import dev.triptych.async.protocol.RangePartition;
import dev.triptych.core.model.Interleaving;
import dev.triptych.spark.transport.Address;
import java.io.Serializable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where the shards of a run are at its beginning; travels to the workers.
 *
 * @param run drawn by the driver
 * @param numParameters d
 * @param servers {@code servers.get(s)} hosts shard s
 * @param driver whom to ask where a shard is now; null if shards never move
 * @param order of the weights on the shards; null if position j holds parameter j
 */
public record RunLocation(
    long run,
    int numParameters,
    List<Address> servers,
    @Nullable Address driver,
    @Nullable Interleaving order)
    implements Serializable {
  public RunLocation {
    servers = List.copyOf(servers);
  }

  /** How the parameters are spread. */
  public RangePartition partition() {
    return new RangePartition(numParameters, servers.size());
  }
}
