package dev.triptych.gossip.train;

import dev.triptych.core.training.DivergenceRule;
import dev.triptych.core.training.Timeline.Activity;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.gossip.pairing.PairingNode;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.Neighbourhood;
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

  // Guarded by this, as are the snapshots and whether the node takes part.
  private @Nullable PairMailbox opened;

  /**
   * Loads the node's state.
   *
   * @param gradients by step
   * @param progressed hears of the steps that all nodes were granted
   */
  PairWorker(
      Segment segment,
      CoordinatorClient driver,
      Worker worker,
      LongFunction<BiConsumer<double[], double[]>> gradients,
      LongConsumer progressed) {
    super(segment, driver.end(), worker);
    this.gradients = gradients;
    this.state = loadState();
    this.steps = state.round();
    this.claims = new StepClaims(segment, number, driver, progressed);
    this.weights = new double[state.weights().length];
    this.gradient = new double[weights.length];
  }

  @Override
  long round() {
    if (!tally.tookPart()) {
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
    PairMailbox mailbox = new PairMailbox(transport, segment.pairingNode(state, epoch), tally);
    opened = mailbox;
    if (epoch.donorsOf(number).length == 0) {
      takePart();
      progressed(segment.first()); // before others may average with this node
    }
    return () -> {
      join(epoch, mailbox);
      while (!mailbox.isHalted() && step(mailbox)) {}
      if (tally.divergedAt != null) {
        transport.halt();
      }
      now(Activity.WAITING);
      mailbox.awaitAnswers();
    };
  }

  private void join(Epoch epoch, PairMailbox mailbox) throws InterruptedException {
    IntStream.range(0, segment.run().numWorkers())
        .filter(other -> !epoch.members().contains(other))
        .forEach(tally.missed::add);
    epoch.handovers().forEach(handover -> tally.missed.add(handover.node()));
    IntStream.of(epoch.recipientsOf(number)).forEach(mailbox::give);
    for (int donor : epoch.donorsOf(number)) {
      if (mailbox.awaitWeights(donor)) {
        tally.rejoined = true;
        takePart();
      }
    }
  }

  private synchronized void takePart() {
    tally.since = segment.first();
  }

  /** One step; false if there are no more, or the weights are not finite. */
  private boolean step(PairMailbox mailbox) throws InterruptedException {
    if (claims.isEmpty()) {
      now(Activity.COMMUNICATING);
    }
    long step = claims.next();
    now(Activity.COMPUTING);
    if (step < 0) {
      return false;
    }
    mailbox.start();
    long averagesBefore = mailbox.read(weights);
    paced(
        segment.run().stragglers().clock(step, claims.progress() / segment.run().numWorkers()),
        () -> gradients.apply(step).accept(weights, gradient));
    now(Activity.WAITING);
    mailbox.awaitAverage();
    now(Activity.COMPUTING);
    boolean finite =
        mailbox.locked(
            node -> {
              state.adapt(node.weights(), gradient, segment.stepSize(claims.progress()));
              tally.staleness.add(node.numAverages() - averagesBefore);
              return DivergenceRule.isFinite(node.weights());
            });
    steps = step + 1;
    tally.batches++;
    if (!finite) {
      tally.divergedAt = claims.grantedToAll();
    }
    return finite;
  }

  /** All nodes together have got so many steps: copies the weights if that is due. Any thread. */
  synchronized void progressed(long ofAll) {
    betweenSteps(
        ofAll,
        due -> {
          if (tally.tookPart()) {
            keepSnapshot(due, steps, opened == null ? state.weights() : opened.weights());
          }
        });
  }

  @Override
  synchronized void close() {
    if (opened != null) {
      state.moveTo(tally.tookPart() ? opened.weights() : state.weights(), steps);
      tally.averages += opened.locked(PairingNode::numStarted);
      opened = null;
    }
  }

  @Override
  synchronized NodeState finish(boolean finished) {
    if (!end.isEarly()) {
      keepSnapshot(segment.end(), steps, state.weights());
    }
    return state;
  }
}
