package dev.triptych.gossip.train;

import dev.triptych.core.timeline.Activity;
import dev.triptych.core.training.DivergenceRule;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.gossip.exchange.NodeTransport;
import dev.triptych.gossip.exchange.PairMailbox;
import dev.triptych.gossip.pairing.PairOrder;
import dev.triptych.gossip.pairing.PairingNode;
import dev.triptych.gossip.pairing.PairingNode.Patience;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.Neighbourhood;
import dev.triptych.gossip.train.NodeWorker.EpochWork;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.worker.Worker;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One node's steps of AD-PSGD: start an average, compute a gradient at the weights of now, wait for
 * the average, apply the gradient to whatever the weights have become.
 */
final class PairWorker extends NodeWorker {
  // Between epochs also the weights.
  private final NodeState state;
  private final StepClaims claims;
  private final LongFunction<BiConsumer<double[], double[]>> gradients;
  private final double[] weights;
  private final double[] gradient;
  private volatile long steps;
  private boolean finite = true;
  // Guarded by this, as the snapshots.
  private @Nullable PairMailbox node;
  private boolean hasWeights;
  private long nextSnapshot;

  /**
   * @param gradients by step
   * @param driver hands out steps
   * @param endpoint from where it is asked
   * @param progressed hears of the steps that all nodes were granted
   */
  PairWorker(
      Segment segment,
      SegmentEnd end,
      Worker worker,
      LongFunction<BiConsumer<double[], double[]>> gradients,
      DeskAddress driver,
      Endpoint endpoint,
      LongConsumer progressed) {
    super(segment, end, worker);
    this.gradients = gradients;
    this.state = loadState();
    this.steps = state.round();
    this.claims = new StepClaims(segment, number, driver, endpoint, progressed);
    this.weights = new double[state.weights().length];
    this.gradient = new double[weights.length];
    this.nextSnapshot = segment.first() == 0 ? 0 : after(segment.first());
  }

  @Override
  long round() {
    if (!hasWeights) {
      return Epoch.NO_ROUND;
    }
    return claims.areOver() ? segment.end() : segment.first();
  }

  @Override
  long sentRound() {
    return steps;
  }

  @Override
  synchronized EpochWork open(Epoch epoch, NodeTransport transport, Neighbourhood neighbourhood) {
    Epoch.Handover handover =
        epoch.handovers().stream().filter(one -> one.node() == number).findFirst().orElse(null);
    PairMailbox mailbox =
        new PairMailbox(
            transport,
            new PairingNode(
                number,
                new PairOrder(segment.settings().graph().topology(), epoch.members()),
                state.weights().clone(),
                handover != null,
                Patience.within(segment.run().maxWait().toNanos()),
                segment.run().seed() + segment.first() + epoch.number()));
    node = mailbox;
    if (handover == null) {
      hasWeights = true;
      progressed(segment.first()); // before others may average with this node
    }
    return () -> {
      join(epoch, handover, mailbox);
      while (!mailbox.isHalted() && step(mailbox)) {}
      if (!finite) {
        tally.divergedAt = claims.grantedToAll();
        transport.halt();
      }
      tally.now(Activity.WAITING);
      mailbox.awaitAnswers();
    };
  }

  private void join(Epoch epoch, Epoch.@Nullable Handover handover, PairMailbox mailbox)
      throws InterruptedException {
    IntStream.range(0, segment.run().numWorkers())
        .filter(other -> !epoch.members().contains(other))
        .forEach(tally.missed::add);
    for (Epoch.Handover each : epoch.handovers()) {
      tally.missed.add(each.node());
      if (each.donor() == number) {
        mailbox.give(each.node());
      }
    }
    if (handover != null && mailbox.awaitWeights(handover.donor())) {
      tally.rejoined = true;
      received();
    }
  }

  private synchronized void received() {
    hasWeights = true;
  }

  /** One step; false if there are no more, or the weights are not finite. */
  private boolean step(PairMailbox mailbox) throws InterruptedException {
    if (claims.isEmpty()) {
      tally.now(Activity.COMMUNICATING);
    }
    long step = claims.next();
    tally.now(Activity.COMPUTING);
    if (step < 0) {
      return false;
    }
    mailbox.start();
    long averagesBefore = mailbox.read(weights);
    gradientOf.paced(
        segment.run().stragglers().clock(step, claims.progress() / segment.run().numWorkers()),
        () -> gradients.apply(step).accept(weights, gradient));
    tally.now(Activity.WAITING);
    mailbox.awaitAverage();
    tally.now(Activity.COMPUTING);
    double stepSize = segment.stepSize(claims.progress());
    long averages =
        mailbox.step(
            current -> {
              state.adapt(current, gradient, stepSize);
              finite = DivergenceRule.isFinite(current);
            });
    steps = step + 1;
    tally.staleness.add(averages - averagesBefore);
    tally.batches++;
    return finite;
  }

  /** All nodes together have got so many steps: copies the weights if that is due. Any thread. */
  synchronized void progressed(long ofAll) {
    for (;
        nextSnapshot <= ofAll && nextSnapshot < segment.end();
        nextSnapshot = after(nextSnapshot)) {
      if (hasWeights) {
        keepSnapshot(nextSnapshot);
      }
    }
  }

  private long after(long ofAll) {
    return (ofAll / snapshots.interval() + 1) * snapshots.interval();
  }

  private void keepSnapshot(long due) {
    double[] now = state.weights();
    long bytesSent = tally.bytesSent;
    if (node != null) {
      PairMailbox.Moment moment = node.now();
      now = moment.weights();
      bytesSent += bytes(moment.vectorsSent());
    }
    snapshots.keep(
        due, new NodeSnapshot(number, due, steps, tally.elapsedNanos() / 1e9, bytesSent, now));
  }

  private long bytes(long vectors) {
    return vectors * weights.length * Double.BYTES;
  }

  @Override
  synchronized void close() {
    if (node != null) {
      PairMailbox.Moment last = node.now();
      node = null;
      state.moveTo(hasWeights ? last.weights() : state.weights(), steps);
      tally.bytesSent += bytes(last.vectorsSent());
      tally.bytesReceived += bytes(last.vectorsReceived());
      tally.averages += last.numStarted();
    }
  }

  @Override
  synchronized NodeState end(boolean finished) {
    if (!end.isEarly()) {
      keepSnapshot(segment.end());
    }
    return state;
  }
}
