package dev.triptych.gossip.train;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.stealing.WorkScheduler;
import dev.triptych.core.timeline.Activity;
import dev.triptych.core.training.SnapshotSchedule;
import dev.triptych.core.virtual.VirtualCluster;
import dev.triptych.core.virtual.VirtualStealing;
import dev.triptych.core.virtual.VirtualTime;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.gossip.pairing.StepBudget;
import dev.triptych.spark.data.WorkerRows;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a run on a cluster that is not there, in virtual time: the state machines of a real
 * run, on one thread. Nobody is ever lost.
 */
final class VirtualNodes implements Nodes {
  private final List<ExampleBlock> blocks;
  private final VirtualCluster cluster;
  private final VirtualTime time = new VirtualTime();
  private final @Nullable VirtualStealing stealing;
  private int numAtWork;
  private boolean stopped;

  /**
   * @param blocks by node
   */
  VirtualNodes(List<ExampleBlock> blocks, VirtualCluster cluster, GossipSettings settings) {
    this.stealing =
        settings.algorithm() instanceof RoundAlgorithm
            ? null
            : VirtualStealing.of(settings.run(), blocks, 1, cluster, time);
    this.blocks = blocks;
    this.cluster = cluster;
  }

  @Override
  public SegmentResult train(Segment segment, @Nullable StepBudget budget) {
    numAtWork = blocks.size();
    long began = time.now();
    List<? extends Node> nodes =
        budget == null
            ? VirtualRounds.of(this, segment, blocks.size())
            : VirtualPairs.of(this, segment, blocks.size(), budget);
    nodes.forEach(Node::begin);
    if (!time.runUntil(() -> numAtWork == 0 || stopped, Long.MAX_VALUE)) {
      throw new IllegalStateException("all nodes wait for each other");
    }
    SegmentResult result = new SegmentResult();
    for (Node node : nodes) {
      node.tally.seconds = (time.now() - began) / 1e9;
      node.tally.end(node.computeNanos / 1e9);
      NodeState state = node.end();
      if (segment.returnsStates()) {
        result.states.put(node.number, state);
      }
      result.nodes.put(node.number, node.tally);
      result.add(node.snapshots.kept(), segment.snapshots());
    }
    return result;
  }

  @Override
  public int numTasks() {
    return blocks.size();
  }

  @Override
  public WorkScheduler.@Nullable Tally stolen() {
    return stealing == null ? null : stealing.tally();
  }

  /** One of the nodes. */
  abstract static class Node {
    final VirtualNodes all;
    final Segment segment;
    final int number;
    final NodeTally tally;
    final SnapshotSchedule<NodeSnapshot> snapshots;
    final ExampleBlock block;
    private final BatchStream sampler;
    private final LongFunction<BiConsumer<double[], double[]>> gradients;
    private final long began;
    private long computeNanos;

    Node(VirtualNodes all, Segment segment, int number) {
      this.all = all;
      this.segment = segment;
      this.number = number;
      this.tally = new NodeTally(number);
      this.tally.since = segment.first();
      this.snapshots = segment.snapshots().schedule();
      this.block = all.blocks.get(number);
      this.sampler =
          WorkerRows.of(block).batches(segment.run().batchSize(), segment.run().seed(), number);
      var maker = LocalGradient.of(segment.objective());
      this.gradients =
          all.stealing == null ? maker.over(sampler) : all.stealing.steps(number, owner -> maker);
      this.began = all.time.now();
    }

    /** Time is 0. */
    abstract void begin();

    /** What the node is now; keeps the last snapshot if it is not there yet. */
    abstract NodeState end();

    final long now() {
      return all.time.now();
    }

    final void after(long nanos, Runnable event) {
      all.time.after(nanos, event);
    }

    final void gradient(long step, double[] weights, double[] gradient) {
      gradients.apply(step).accept(weights, gradient);
    }

    /** How long a mini-batch takes, in nanoseconds. */
    final long computing(long step) {
      double share = sampler.shareOfEpoch();
      int perFeature = segment.objective().model().parametersPerFeature();
      long nanos =
          all.cluster.computing(number, step, 1, share, share * block.numStored() * perFeature);
      computeNanos += nanos;
      return nanos;
    }

    /** Something happens to another node when a message of so many bytes is there. */
    final void send(int to, long numBytes, Runnable arrived) {
      tally.bytesSent += numBytes;
      double software =
          all.cluster.software().gossip()
              + all.cluster.software().value() * numBytes / Double.BYTES;
      long sent = now() + VirtualCluster.nanos(software);
      all.time.at(all.cluster.arrival(number, to, numBytes, sent), arrived);
    }

    final void now(Activity activity) {
      tally.recorder.to(activity, now() - began);
    }

    final NodeSnapshot snapshot(long update, long steps, double[] weights) {
      double seconds = (now() - began) / 1e9;
      return new NodeSnapshot(number, update, steps, seconds, tally.bytesSent, weights);
    }

    /** The node has done all that it has to. */
    final void finished() {
      now(Activity.WAITING);
      all.numAtWork--;
    }

    /** The weights are not finite: the run is over. */
    final void diverged(long update) {
      tally.divergedAt = update;
      all.stopped = true;
    }
  }

  static List<Integer> numbers(int numNodes) {
    return IntStream.range(0, numNodes).boxed().toList();
  }
}
