package dev.triptych.simulation.pairing;

import dev.triptych.core.virtual.VirtualTime;
import dev.triptych.gossip.pairing.PairMessage;
import dev.triptych.gossip.pairing.PairingNode;
import dev.triptych.gossip.pairing.PairingNode.PairOrder;
import dev.triptych.gossip.pairing.PairingNode.Patience;
import dev.triptych.simulation.Faults;
import dev.triptych.simulation.Network;
import dev.triptych.simulation.Process;
import java.util.ArrayList;
import java.util.List;

/**
 * AD-PSGD in virtual time. Every node, step after step: starts an average, computes for a while,
 * waits until its average is done, and changes its weights. The same seeds give the same run. One
 * thread.
 */
public final class PairingSimulation {
  /** How long a step's gradient takes, in nanoseconds. */
  @FunctionalInterface
  public interface ComputeTime {
    long nanos(int node, long step);
  }

  /** What a step does with the node's weights, in place. */
  @FunctionalInterface
  public interface LocalStep {
    void apply(int node, long step, double[] weights);
  }

  private final Patience patience;
  private final ComputeTime compute;
  private final LocalStep step;
  private final long maxSteps;
  private final VirtualTime time = new VirtualTime();
  private final Network<PairMessage> network;
  private final List<Node> nodes = new ArrayList<>();
  private long numVectors;

  /**
   * Nodes that begin at time 0.
   *
   * @param initial weights by node; copied
   * @param maxSteps after which a node computes no more, but still answers
   */
  public PairingSimulation(
      PairOrder order,
      double[][] initial,
      Faults faults,
      Patience patience,
      ComputeTime compute,
      LocalStep step,
      long seed,
      long maxSteps) {
    this.patience = patience;
    this.compute = compute;
    this.step = step;
    this.maxSteps = maxSteps;
    this.network = new Network<>(time, faults);
    for (int i = 0; i < initial.length; i++) {
      Node node = new Node(new PairingNode(i, order, initial[i].clone(), false, patience, seed));
      nodes.add(node);
      network.join(node);
    }
    nodes.forEach(Node::begin);
  }

  /** Runs until all living nodes have done their steps; false if they have not at the bound. */
  public boolean run(long boundNanos) {
    return time.runUntil(this::isOver, boundNanos);
  }

  /** Lets time go by, whatever happens. */
  public void runFor(long nanos) {
    time.runUntil(() -> false, time.now() + nanos);
  }

  /** A node's side of the protocol. */
  public PairingNode node(int node) {
    return nodes.get(node).machine;
  }

  /** Weight vectors sent so far. */
  public long numVectors() {
    return numVectors;
  }

  /** Steps that a node has done. */
  public long steps(int node) {
    return nodes.get(node).steps;
  }

  /** Who has how many steps and waits, for messages of failed tests. */
  public String state() {
    StringBuilder words = new StringBuilder("at " + time.now() + " ns:");
    for (Node node : nodes) {
      words.append(
          " [%d steps%s]".formatted(node.steps, node.machine.isWaiting() ? ", waiting" : ""));
    }
    return words.append(' ').append(network.faultsSoFar()).toString();
  }

  private boolean isOver() {
    return nodes.stream().allMatch(node -> node.steps >= maxSteps);
  }

  /** One node: the loop of AD-PSGD as events. */
  private final class Node implements Process<PairMessage> {
    private final PairingNode machine;
    private long steps;
    private boolean computed;

    Node(PairingNode machine) {
      this.machine = machine;
    }

    void begin() {
      tickLater();
      beginStep();
    }

    private void beginStep() {
      if (steps >= maxSteps) {
        return;
      }
      computed = false;
      machine.start(time.now(), this::send);
      network.timer(
          machine.node(),
          time.now() + compute.nanos(machine.node(), steps),
          () -> {
            computed = true;
            finishStep();
          });
    }

    private void finishStep() {
      if (computed && !machine.isWaiting()) {
        computed = false;
        step.apply(machine.node(), steps, machine.weights());
        steps++;
        // Not at once, so that others get their turn between two steps of one node.
        network.timer(machine.node(), time.now(), this::beginStep);
      }
    }

    private void tickLater() {
      network.timer(
          machine.node(),
          time.now() + Math.min(patience.retry(), patience.patience()),
          () -> {
            machine.tick(time.now(), this::send);
            finishStep();
            tickLater();
          });
    }

    @Override
    public void receive(int from, PairMessage message) {
      machine.receive(from, message, this::send);
      finishStep();
    }

    private void send(int to, PairMessage message) {
      numVectors += message.values().length > 0 ? 1 : 0;
      network.send(machine.node(), to, message);
    }
  }
}
