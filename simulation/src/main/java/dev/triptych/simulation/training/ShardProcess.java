package dev.triptych.simulation.training;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Message;
import dev.triptych.async.protocol.Message.ShardRequest;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.shard.ShardMachine;
import dev.triptych.async.shard.ShardMachine.ShardReply;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import dev.triptych.core.virtual.VirtualTime;
import dev.triptych.simulation.Network;
import dev.triptych.simulation.Process;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** A server with one shard. */
final class ShardProcess implements Process<Packet> {
  private static final Sender NOBODY = new Sender(-1, 0, 0, 0);

  private final VirtualTime time;
  private final Network<Packet> network;
  private final ShardSettings settings;
  private final int address;
  private final long[] newestAttempts;
  private ShardMachine<Sender> machine;
  private long numZombiesServed;

  ShardProcess(VirtualTime time, Network<Packet> network, ShardSettings settings) {
    this.time = time;
    this.network = network;
    this.settings = settings;
    this.machine = new ShardMachine<>(settings);
    this.newestAttempts = new long[settings.numWorkers()];
    this.address = network.join(this);
  }

  int address() {
    return address;
  }

  ShardMachine<Sender> machine() {
    return machine;
  }

  /** The server dies and another one goes on with its state, as a replica or a checkpoint would. */
  void replace() {
    try {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      StateWriter out = new StateWriter(bytes);
      machine.writeTo(out);
      out.finish();
      StateReader in = new StateReader(new ByteArrayInputStream(bytes.toByteArray()));
      machine = ShardMachine.read(settings, NOBODY, in);
      in.finish();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    network.restart(address, this);
  }

  @Override
  public void receive(int from, Packet packet) {
    Request.FromWorker request =
        (Request.FromWorker) ((ShardRequest) Message.decode(packet.bytes())).request();
    int worker = request.worker();
    newestAttempts[worker] = Math.max(newestAttempts[worker], request.attempt());
    Sender sender = new Sender(from, packet.ticket(), worker, request.attempt());
    answer(machine.take(request, packet.bytes().remaining(), sender, time.now()));
  }

  /** Answers to attempts that were known here to be replaced, other than refusals: none. */
  long numZombiesServed() {
    return numZombiesServed;
  }

  private void answer(List<ShardReply<Sender>> effects) {
    for (ShardReply<Sender> answer : effects) {
      if (answer.to().address() >= 0) {
        Sender to = answer.to();
        if (to.attempt() < newestAttempts[to.worker()]
            && !(answer.answer() instanceof Answer.Rejected)) {
          numZombiesServed++;
        }
        network.send(
            address, to.address(), new Packet(to.ticket(), Message.encode(answer.answer())));
      }
    }
  }

  /** Whom an answer goes to. */
  record Sender(int address, long ticket, int worker, long attempt) {}
}
