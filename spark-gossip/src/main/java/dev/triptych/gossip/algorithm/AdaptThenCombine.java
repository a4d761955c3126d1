package dev.triptych.gossip.algorithm;

/**
 * Decentralized SGD that steps before it averages, x_i(t+1) = Σ_j w_ij (x_j(t) − α g_j(x_j(t)))
 * (Chen, Sayed 2012): the gradient must be there before anything can be sent. On the complete graph
 * with weights 1/n it is synchronous mini-batch SGD.
 */
record AdaptThenCombine(String name) implements RoundAlgorithm {
  @Override
  public Message message(NodeState node, double[] gradient, double stepSize) {
    double[] adapted = node.weights().clone();
    node.adapt(adapted, gradient, stepSize);
    return DenseMessage.of(adapted);
  }
}
