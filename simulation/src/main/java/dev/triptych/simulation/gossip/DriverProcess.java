package dev.triptych.simulation.gossip;

import dev.triptych.core.virtual.VirtualTime;
import dev.triptych.gossip.rounds.EpochReply;
import dev.triptych.gossip.rounds.MembershipEpochs;
import dev.triptych.gossip.rounds.MembershipEpochs.EpochSettings;
import dev.triptych.simulation.Network;
import dev.triptych.simulation.Process;

/** The driver: answers what can be answered; whoever gets no answer asks again. */
final class DriverProcess implements Process<Packet> {
  private static final long TICK_NANOS = 5_000_000;

  private final VirtualTime time;
  private final Network<Packet> network;
  private final MembershipEpochs epochs;
  private final int address;
  private int numRefused;

  DriverProcess(VirtualTime time, Network<Packet> network, EpochSettings settings) {
    this.time = time;
    this.network = network;
    this.epochs = new MembershipEpochs(settings);
    this.address = network.join(this);
    tick();
  }

  int address() {
    return address;
  }

  MembershipEpochs epochs() {
    return epochs;
  }

  /** Messages of tasks that another one has replaced. */
  int numRefused() {
    return numRefused;
  }

  private void tick() {
    epochs.tick(time.now());
    network.timer(address, time.now() + TICK_NANOS, this::tick);
  }

  @Override
  public void receive(int from, Packet packet) {
    if (packet instanceof Packet.ToDriver said) {
      try {
        epochs.hear(said.news(), time.now());
      } catch (IllegalArgumentException e) {
        numRefused++;
        return;
      }
      EpochReply told = epochs.answer(said.news());
      if (told.answer() != EpochReply.Answer.WAIT) {
        network.send(address, from, new Packet.FromDriver(said.news(), told));
      }
    }
  }
}
