package dev.triptych.gossip.algorithm;

import java.util.Arrays;

/**
 * Gradient tracking: every node also gossips an estimate y_i of the mean gradient and steps along
 * that, so that unlike data on the nodes leave no bias at a constant step. From y_i(0) = g_i(x(0)),
 *
 * <pre>
 * x_i(t+1) = Σ_j w_ij opt_j(x_j(t), y_j(t)), with SGD x_j(t) − α y_j(t)
 * y_i(t+1) = Σ_j w_ij y_j(t) + g_i(x(t+1)) − g_i(x(t))
 * </pre>
 *
 * (Xu et al. 2015; Di Lorenzo, Scutari 2016; Nedić, Olshevsky, Shi 2017; with adaptive steps Chen
 * et al. 2022.) Messages are twice as long.
 */
record GradientTracking(String name) implements RoundAlgorithm {
  private static final String MIXED_TRACKER = "mixed-tracker";
  private static final String GRADIENT = "gradient";

  @Override
  public boolean tracksGradients() {
    return true;
  }

  @Override
  public Message message(NodeState node, double[] gradient, double stepSize) {
    double[] x = node.weights();
    boolean firstRound = node.kept(MIXED_TRACKER) == null || node.kept(GRADIENT) == null;
    double[] tracker = node.keptOrZeros(MIXED_TRACKER);
    double[] before = node.keptOrZeros(GRADIENT);
    if (firstRound) {
      Arrays.fill(tracker, 0);
      Arrays.fill(before, 0);
    }
    for (int p = 0; p < x.length; p++) {
      tracker[p] = tracker[p] + gradient[p] - before[p];
    }
    // The previous gradient is no longer needed, so its array is scratch space for the step.
    System.arraycopy(x, 0, before, 0, x.length);
    node.adapt(before, tracker, stepSize);
    double[] message = Arrays.copyOf(before, 2 * x.length);
    System.arraycopy(tracker, 0, message, x.length, x.length);
    System.arraycopy(gradient, 0, before, 0, x.length);
    return DenseMessage.of(message);
  }

  /** Mixes each half of the messages directly into its destination. */
  @Override
  public void finish(NodeState node, Mix mix, double[] gradient, double stepSize) {
    double[] tracker = node.keptOrZeros(MIXED_TRACKER);
    Arrays.fill(tracker, 0);
    mix.addDense(tracker.length, tracker);
    node.finishRound(mix.addDense(0, new double[tracker.length]));
  }
}
