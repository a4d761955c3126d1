package dev.triptych.experiment;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.Durability;
import dev.triptych.async.train.ShardPlacement;
import dev.triptych.async.train.Transport;
import dev.triptych.async.worker.Traffic;
import dev.triptych.core.training.RunSettings;
import java.util.List;

/**
 * The settings of async mode.
 *
 * @param transports each one is a variant of the mode
 * @param durability also applies to gossip
 * @param pinsRows rules out work stealing, also for gossip
 */
public record AsyncSpec(
    List<Transport> transports,
    ShardPlacement placement,
    Consistency consistency,
    DelayRule delayRule,
    Traffic traffic,
    Durability durability,
    boolean pinsRows) {
  public AsyncSpec {
    transports = List.copyOf(transports);
  }

  AsyncSettings settings(RunSettings run, Transport transport) {
    return transport == Transport.SOCKET
        ? AsyncSettings.of(run, placement, consistency)
            .withDelayRule(delayRule)
            .withTraffic(traffic)
        : AsyncSettings.of(run, 1, Deployment.DRIVER, consistency)
            .withDelayRule(delayRule)
            .withTransport(transport);
  }

  AsyncSpec withoutCheckpoints() {
    Durability unsaved = durability.withoutCheckpoints();
    return new AsyncSpec(transports, placement, consistency, delayRule, traffic, unsaved, pinsRows);
  }

  AsyncSpec with(Transport only) {
    return new AsyncSpec(
        List.of(only), placement, consistency, delayRule, traffic, durability, pinsRows);
  }
}
