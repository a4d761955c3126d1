package dev.triptych.gossip.algorithm;

import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.mixing.Obstacles;
import org.jspecify.annotations.Nullable;

/**
 * D² (Tang, Lian, Yan, Zhang, Liu 2018): decentralized SGD without the variance between the nodes'
 * data,
 *
 * <pre>
 * x(1)   = W (x(0) − α g(x(0)))
 * x(t+1) = W (2 x(t) − x(t−1) − α (g(x(t)) − g(x(t−1))))
 * </pre>
 *
 * Needs a fixed symmetric W with λ_min &gt; −1/3.
 */
record DSquared(String name) implements RoundAlgorithm {
  /** x(t−1) − α g(x(t−1)). */
  private static final String BEFORE = "step-before";

  @Override
  public boolean usesOptimizer() {
    return false;
  }

  @Override
  public @Nullable String obstacle(MixingSequence mixing) {
    String unsafe = Obstacles.unsafeForD2(mixing);
    return unsafe == null ? null : "D2 may diverge: " + unsafe;
  }

  @Override
  public Message message(NodeState node, double[] gradient, double stepSize) {
    double[] x = node.weights();
    double[] before = node.kept(BEFORE);
    double[] message = new double[x.length];
    double[] step = new double[x.length];
    for (int p = 0; p < x.length; p++) {
      step[p] = x[p] - stepSize * gradient[p];
      message[p] = before == null ? step[p] : x[p] + step[p] - before[p];
    }
    node.keep(BEFORE, step);
    return DenseMessage.of(message);
  }
}
