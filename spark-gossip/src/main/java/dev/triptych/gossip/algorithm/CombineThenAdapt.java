package dev.triptych.gossip.algorithm;

/**
 * Decentralized SGD in the lecture's order, x_i(t+1) = Σ_j w_ij x_j(t) − α g_i(x_i(t)) (Nedić,
 * Ozdaglar 2009; D-PSGD of Lian et al. 2017): the weights travel while the gradient is computed.
 * With a constant step a bias remains even on the complete graph.
 */
record CombineThenAdapt(String name) implements RoundAlgorithm {
  @Override
  public boolean sendsBeforeGradient() {
    return true;
  }

  @Override
  public Message message(NodeState node, double[] gradient, double stepSize) {
    return DenseMessage.of(node.weights());
  }

  @Override
  public void finish(NodeState node, Mix mix, double[] gradient, double stepSize) {
    double[] mixed = mix.sum();
    node.adapt(mixed, gradient, stepSize);
    node.finishRound(mixed);
  }
}
