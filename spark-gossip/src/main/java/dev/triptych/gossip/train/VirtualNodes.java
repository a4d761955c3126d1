package dev.triptych.gossip.train;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.stealing.WorkScheduler;
import dev.triptych.core.training.Cores;
import dev.triptych.core.training.DivergenceRule;
import dev.triptych.core.training.Timeline.Activity;
import dev.triptych.core.virtual.VirtualCluster;
import dev.triptych.core.virtual.VirtualStealing;
import dev.triptych.core.virtual.VirtualTime;
import dev.triptych.gossip.algorithm.Message;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.gossip.pairing.PairMessage;
import dev.triptych.gossip.pairing.PairingNode;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.GossipNode;
import dev.triptych.gossip.rounds.Neighbourhood;
import dev.triptych.gossip.rounds.RoundInbox;
import dev.triptych.spark.data.WorkerRows;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a run on a simulated cluster, in virtual time: the state machines of a real run, on
 * one thread. Nobody is ever lost.
 */
final class VirtualNodes implements GossipRun.Nodes {
  private final List<ExampleBlock> blocks;
  private final VirtualCluster cluster;
  private final VirtualTime time = new VirtualTime();
  private final @Nullable VirtualStealing stealing;
  private long began;
  private int numAtWork;
  private boolean stopped;

  /** Creates a node for each block. */
  VirtualNodes(List<ExampleBlock> blocks, VirtualCluster cluster, GossipSettings settings) {
    this.blocks = blocks;
    this.cluster = cluster;
    this.stealing =
        settings.hasRounds() ? null : VirtualStealing.of(settings.run(), blocks, 1, cluster, time);
  }

  @Override
  public SegmentResult train(Segment segment, @Nullable StepBudget budget, LiveChecks.Judge judge) {
    numAtWork = blocks.size();
    began = time.now();
    Epoch epoch = Epoch.ofAll(blocks.size(), segment.first());
    List<? extends Node> nodes =
        budget == null ? inRounds(segment, epoch) : inPairs(segment, epoch, budget);
    nodes.forEach(Node::begin);
    if (!time.runUntil(() -> numAtWork == 0 || stopped, Long.MAX_VALUE)) {
      throw new IllegalStateException("all nodes wait for each other");
    }
    SegmentResult result = new SegmentResult();
    result.end = segment.end();
    for (Node node : nodes) {
      node.finish();
      node.tally.seconds = node.elapsedNanos() / 1e9;
      node.report(result, node.computeNanos / 1e9);
      if (segment.returnsStates()) {
        result.states.put(node.number, node.state);
      }
    }
    return result;
  }

  private List<RoundNode> inRounds(Segment segment, Epoch epoch) {
    Neighbourhood neighbourhood = new Neighbourhood(epoch, segment.settings().graph().mixing());
    List<RoundNode> nodes = new ArrayList<>();
    epoch
        .members()
        .forEach(node -> nodes.add(new RoundNode(segment, node, nodes, epoch, neighbourhood)));
    return nodes;
  }

  private List<PairNode> inPairs(Segment segment, Epoch epoch, StepBudget budget) {
    List<PairNode> nodes = new ArrayList<>();
    epoch.members().forEach(node -> nodes.add(new PairNode(segment, node, nodes, epoch, budget)));
    nodes.forEach(node -> node.progressed(segment.first()));
    return nodes;
  }

  @Override
  public int numTasks() {
    return blocks.size();
  }

  @Override
  public WorkScheduler.@Nullable Tally stolen() {
    return stealing == null ? null : stealing.tally();
  }

  private abstract class Node extends SegmentNode {
    final NodeState state;
    final ExampleBlock block;
    final BatchStream batches;
    long computeNanos;
    // Whether the time of its current gradient has passed.
    boolean computed;

    Node(Segment segment, int number) {
      super(segment, number);
      this.state = Objects.requireNonNull(segment.state(number));
      this.block = blocks.get(number);
      this.batches =
          WorkerRows.of(block).batches(segment.run().batchSize(), segment.run().seed(), number);
    }

    /** Begins the next round or step. */
    abstract void begin();

    /** Ends the round or step if the node has its gradient and its messages. */
    abstract void proceed();

    /** Brings the state and the snapshots up to date at the segment's end. */
    void finish() {}

    @Override
    final long elapsedNanos() {
      return time.now() - began;
    }

    /** Returns how long a mini-batch takes, in nanoseconds. */
    final long computing(long step) {
      double share = batches.shareOfEpoch();
      int perFeature = segment.objective().model().parametersPerFeature();
      long nanos =
          cluster.computing(number, step, 1, share, share * block.numStored() * perFeature);
      computeNanos += nanos;
      return nanos;
    }

    final void endComputing() {
      computed = true;
      now(Activity.WAITING);
      proceed();
    }

    /** Delivers a message of so many bytes to another node when it is there. */
    final void transmit(Node receiver, long numBytes, Runnable delivery) {
      tally.bytesSent += numBytes;
      double software =
          cluster.software().gossip() + cluster.software().value() * numBytes / Double.BYTES;
      long sent = time.now() + VirtualCluster.nanos(software);
      time.at(
          cluster.arrival(number, receiver.number, numBytes, sent),
          () -> {
            receiver.tally.bytesReceived += numBytes;
            delivery.run();
            receiver.proceed();
          });
    }

    final void rest() {
      now(Activity.WAITING);
      numAtWork--;
    }

    final void diverged(long update) {
      tally.divergedAt = update;
      stopped = true;
    }
  }

  /** Trains in rounds, as a {@link RoundWorker} does. */
  private final class RoundNode extends Node {
    private final List<RoundNode> nodes;
    private final Neighbourhood neighbourhood;
    private final GossipNode node;
    private final RoundInbox inbox;

    RoundNode(
        Segment segment,
        int number,
        List<RoundNode> nodes,
        Epoch epoch,
        Neighbourhood neighbourhood) {
      super(segment, number);
      this.nodes = nodes;
      this.neighbourhood = neighbourhood;
      this.node =
          segment.roundNode(state, segment.localWork(WorkerRows.of(block), number, Cores.ONE));
      this.inbox = neighbourhood.inbox(number);
      node.join(epoch);
    }

    @Override
    void begin() {
      betweenRounds(node);
      if (node.round() == segment.end()) {
        rest();
        return;
      }
      now(Activity.COMPUTING);
      long nanos = computing(node.round());
      long pause =
          ((RoundAlgorithm) segment.settings().algorithm()).sendsBeforeGradient() ? 0 : nanos;
      if (node.compute((round, message) -> time.after(pause, () -> send(round, message)))) {
        time.after(nanos, this::endComputing);
      } else {
        diverged(node.round() + 1);
      }
    }

    private void send(long round, Message message) {
      for (int receiver : neighbourhood.receivers(number, round)) {
        RoundNode other = nodes.get(receiver);
        transmit(other, message.payloadBytes(), () -> other.inbox.offer(number, round, message));
      }
    }

    @Override
    void proceed() {
      if (computed && inbox.isComplete()) {
        computed = false;
        tally.batches++;
        if (node.average(inbox.take())) {
          begin();
        } else {
          diverged(node.round() + 1);
        }
      }
    }
  }

  /** Averages in pairs while it computes, as a {@link PairWorker} does. */
  private final class PairNode extends Node {
    private final List<PairNode> nodes;
    private final StepBudget budget;
    private final PairingNode node;
    private final LongFunction<BiConsumer<double[], double[]>> gradients;
    private final double[] gradient;
    private long update;
    private long averagesBefore;
    private long steps;

    PairNode(Segment segment, int number, List<PairNode> nodes, Epoch epoch, StepBudget budget) {
      super(segment, number);
      this.nodes = nodes;
      this.budget = budget;
      this.node = segment.pairingNode(state, epoch);
      var maker = segment.gradients();
      this.gradients =
          stealing == null ? maker.over(batches) : stealing.steps(number, owner -> maker);
      this.gradient = new double[state.weights().length];
      this.steps = state.round();
    }

    @Override
    void begin() {
      StepBudget.Grant grant = budget.claim(number, 1);
      update = grant.progress();
      if (update >= nextSnapshot()) {
        nodes.forEach(other -> other.progressed(update));
      }
      if (grant.steps() == 0) {
        rest();
        return;
      }
      now(Activity.COMPUTING);
      node.start(time.now(), this::send);
      averagesBefore = node.numAverages();
      gradients.apply(grant.first()).accept(node.weights(), gradient);
      long step = segment.run().stragglers().clock(grant.first(), update / nodes.size());
      time.after(computing(step), this::endComputing);
    }

    private void send(int to, PairMessage message) {
      PairNode other = nodes.get(to);
      transmit(
          other, message.payloadBytes(), () -> other.node.receive(number, message, other::send));
    }

    @Override
    void proceed() {
      if (computed && !node.isWaiting()) {
        computed = false;
        state.adapt(node.weights(), gradient, segment.stepSize(update - 1));
        steps++;
        tally.batches++;
        tally.staleness.add(node.numAverages() - averagesBefore);
        if (DivergenceRule.isFinite(node.weights())) {
          time.after(0, this::begin); // others get their turn
        } else {
          diverged(update);
        }
      }
    }

    private void progressed(long ofAll) {
      betweenSteps(ofAll, due -> keepSnapshot(due, steps, node.weights().clone()));
    }

    @Override
    void finish() {
      keepSnapshot(segment.end(), steps, node.weights().clone());
      state.moveTo(node.weights(), steps);
      tally.averages = node.numStarted();
    }
  }
}
