package dev.triptych.simulation.gossip;

import dev.triptych.core.virtual.VirtualTime;
import dev.triptych.gossip.algorithm.Message;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.EpochReply.Answer;
import dev.triptych.gossip.rounds.EpochRequest;
import dev.triptych.gossip.rounds.EpochRequest.Complaint;
import dev.triptych.gossip.rounds.GossipNode;
import dev.triptych.gossip.rounds.Neighbourhood;
import dev.triptych.gossip.rounds.RoundInbox;
import dev.triptych.simulation.Network;
import dev.triptych.simulation.Process;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** One node in one life. What is not acknowledged is sent again. */
final class NodeProcess implements Process<Packet> {
  private static final long AGAIN_NANOS = 3_000_000;
  private static final long PATIENCE_NANOS = 400_000_000;

  private enum Phase {
    ARRIVED,
    READY,
    RUNNING,
    DONE
  }

  /** Is told what a node does. */
  interface Observer {
    void sent(int epoch, int node, long round, Message message);

    void roundDone(int epoch, int node, long round, double[] weights);
  }

  private final VirtualTime time;
  private final Network<Packet> network;
  private final Scenario scenario;
  private final int driver;
  private final int number;
  private final long life;
  private final LongSupplier computing;
  private final Observer observer;
  private final GossipNode node;
  private final Map<Key, Packet.Weights> unreceived = new LinkedHashMap<>();
  private Phase phase = Phase.ARRIVED;
  private int known;
  private @Nullable Opened opened;
  private boolean computed;
  private long sentRound = -1;
  private long waitingSince;
  private long numSentAgain;

  NodeProcess(
      VirtualTime time,
      Network<Packet> network,
      Scenario scenario,
      int driver,
      int number,
      long life,
      LongSupplier computing,
      Observer observer) {
    this.time = time;
    this.network = network;
    this.scenario = scenario;
    this.driver = driver;
    this.number = number;
    this.life = life;
    this.computing = computing;
    this.observer = observer;
    this.node = scenario.node(number);
  }

  void start() {
    tell(arrival());
    network.timer(number, time.now() + AGAIN_NANOS, this::again);
  }

  private void tell(EpochRequest news) {
    network.send(number, driver, new Packet.ToDriver(news));
  }

  boolean isDone() {
    return phase == Phase.DONE;
  }

  double[] weights() {
    return node.state().weights();
  }

  /** Weights that were sent more than once. */
  long numSentAgain() {
    return numSentAgain;
  }

  private EpochRequest arrival() {
    return new EpochRequest.Arrived(life, known, new int[] {number}, new long[] {node.round()});
  }

  private EpochRequest ready() {
    return new EpochRequest.Ready(life, known, "node " + number);
  }

  private void again() {
    switch (phase) {
      case ARRIVED -> tell(arrival());
      case READY -> tell(ready());
      case RUNNING -> {
        tell(new EpochRequest.Alive(life, known, new long[] {sentRound}));
        for (Map.Entry<Key, Packet.Weights> entry : unreceived.entrySet()) {
          numSentAgain++;
          network.send(number, entry.getKey().receiver(), entry.getValue());
        }
        complain();
      }
      case DONE -> {
        return;
      }
    }
    network.timer(number, time.now() + AGAIN_NANOS, this::again);
  }

  private void complain() {
    if (opened != null && computed && time.now() - waitingSince >= PATIENCE_NANOS) {
      RoundInbox inbox = opened.inbox;
      List<Integer> missing = Arrays.stream(inbox.missing()).boxed().toList();
      Complaint complaint = new Complaint(number, inbox.round(), missing);
      tell(new EpochRequest.Complains(life, known, complaint));
    }
  }

  @Override
  public void receive(int from, Packet packet) {
    if (packet instanceof Packet.FromDriver answer) {
      Epoch next = answer.told().epoch();
      if (next != null && phase == Phase.ARRIVED && next.number() > known) {
        known = next.number();
        opened = new Opened(next, scenario.mixing(), number);
        phase = Phase.READY;
        tell(ready());
      } else if (answer.told().answer() == Answer.OVER
          || (answer.news().epoch() == known && !(answer.news() instanceof EpochRequest.Arrived))) {
        told(answer.told().answer());
      }
    } else if (packet instanceof Packet.Weights weights) {
      Opened current = opened;
      if (current != null && weights.epoch() == known) {
        network.send(number, from, new Packet.Received(known, number, weights.round()));
        current.inbox.offer(weights.sender(), weights.round(), weights.message());
        average(current);
      }
    } else if (packet instanceof Packet.Received received && received.epoch() == known) {
      unreceived.remove(new Key(received.receiver(), received.round()));
    }
  }

  private void told(Answer answer) {
    switch (answer) {
      case WAIT -> {}
      case GO -> {
        if (phase == Phase.READY && opened != null) {
          phase = Phase.RUNNING;
          node.join(opened.epoch);
          compute(opened);
        }
      }
      case REFORM -> {
        if (phase == Phase.READY || phase == Phase.RUNNING) {
          phase = Phase.ARRIVED;
          opened = null;
          computed = false;
          unreceived.clear();
          tell(arrival());
        }
      }
      case OVER -> {
        phase = Phase.DONE;
        opened = null;
      }
    }
  }

  /** The first half of a round, which takes a while. */
  private void compute(Opened current) {
    network.timer(
        number,
        time.now() + computing.getAsLong(),
        () -> {
          if (opened == current) {
            node.compute((round, message) -> send(current, round, message));
            computed = true;
            waitingSince = time.now();
            average(current);
          }
        });
  }

  private void send(Opened current, long round, Message message) {
    observer.sent(known, number, round, message);
    sentRound = Math.max(sentRound, round);
    for (int receiver : current.neighbours.receivers(number, round)) {
      Packet.Weights weights = new Packet.Weights(known, number, round, message);
      unreceived.put(new Key(receiver, round), weights);
      network.send(number, receiver, weights);
    }
  }

  /** The second half, once all messages are there. */
  private void average(Opened current) {
    if (computed && current.inbox.isComplete()) {
      computed = false;
      node.average(current.inbox.take());
      observer.roundDone(known, number, node.round(), weights());
      if (node.round() < scenario.numRounds()) {
        compute(current);
      } else {
        finish();
      }
    }
  }

  /** Others may still need what this node has sent, so it stays until all are done. */
  private void finish() {
    tell(arrival());
    network.timer(
        number,
        time.now() + AGAIN_NANOS,
        () -> {
          if (phase == Phase.RUNNING && node.round() >= scenario.numRounds()) {
            finish();
          }
        });
  }

  private record Key(int receiver, long round) {}

  /** What a node needs in an epoch. */
  private static final class Opened {
    private final Epoch epoch;
    private final Neighbourhood neighbours;
    private final RoundInbox inbox;

    Opened(Epoch epoch, MixingSequence ofAll, int node) {
      this.epoch = epoch;
      this.neighbours = new Neighbourhood(epoch, ofAll);
      this.inbox = neighbours.inbox(node);
    }
  }
}
