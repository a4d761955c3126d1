package dev.triptych.ml.classification;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.family.mlp.MultilayerPerceptron;
import java.util.Arrays;
import org.apache.spark.ml.classification.MultilayerPerceptronClassificationModel;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.param.ParamMap;

/** Starts a network from the weights of a trained one. */
final class InitialNetwork {
  private InitialNetwork() {}

  /** Returns the weights of a model that suits the estimator, in MLlib's order. */
  static Vector weights(
      MultilayerPerceptronClassifier estimator, MultilayerPerceptronClassificationModel model) {
    require(
        Arrays.equals(estimator.getLayers(), model.getLayers()),
        "%s: expected an initial model with the layers %s, got %s; use its layers, or fit without it",
        estimator.uid(),
        Arrays.toString(estimator.getLayers()),
        Arrays.toString(model.getLayers()));
    require(
        !estimator.isDefined(estimator.initialWeights()),
        "%s: expected initialWeights or an initial model, got both; clear initialWeights",
        estimator.uid());
    return model.weights();
  }

  /** Returns MLlib's estimator with the same params, starting from these weights. */
  static org.apache.spark.ml.classification.MultilayerPerceptronClassifier mllib(
      MultilayerPerceptronClassifier estimator, Vector weights) {
    var mllib =
        new org.apache.spark.ml.classification.MultilayerPerceptronClassifier(estimator.uid());
    return estimator.copyValues(mllib, ParamMap.empty()).setInitialWeights(weights);
  }

  /** MLlib keeps each layer's biases behind its matrix, and the network all biases at the end. */
  static double[] reordered(Vector mllib, MultilayerPerceptron network) {
    int[] layers = network.layers();
    double[] given = mllib.toArray();
    double[] weights = new double[given.length];
    int next = 0;
    for (int l = 1; l < layers.length; l++) {
      int size = layers[l - 1] * layers[l];
      System.arraycopy(given, next, weights, network.matrixAt(l), size);
      System.arraycopy(given, next + size, weights, network.biasAt(l), layers[l]);
      next += size + layers[l];
    }
    return weights;
  }
}
