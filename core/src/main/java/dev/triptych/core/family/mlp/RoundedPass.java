package dev.triptych.core.family.mlp;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.RowTile;
import dev.triptych.core.kernel.Activations;
import dev.triptych.core.kernel.FloatMatrix;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/** The gradient of a network's mini-batch, in float32 from the weights to the sums of the rows. */
final class RoundedPass {
  /** In rows. Their derivatives stay in a core's first cache while all features read them. */
  private static final int CHUNK = 64;

  private static final double[] ONE = {1};

  private final MultilayerPerceptron model;
  private final int[] sizes;
  private final double[] weights;
  private final RowTile tile;
  private final FloatMatrix ones;
  private final List<Layer> layers = new ArrayList<>();
  private final int[] labels = new int[CHUNK];
  private final float[] factors = new float[CHUNK];

  /**
   * The units after the features or after another layer.
   *
   * @param activations of a chunk's rows
   * @param derivatives by the units' inputs; in the last layer, these replace the activations
   */
  private record Layer(
      FloatMatrix weights,
      FloatMatrix transposed,
      FloatMatrix activations,
      FloatMatrix derivatives,
      FloatMatrix gradient,
      FloatMatrix biasGradient) {}

  RoundedPass(MultilayerPerceptron model, double[] weights, NetworkBuffers buffers) {
    this.model = model;
    this.sizes = model.layers();
    this.weights = weights;
    this.tile = buffers.tile;
    Iterator<FloatMatrix> free = Stream.iterate(0, k -> k + 1).map(buffers::matrix).iterator();
    ones = free.next();
    for (int l = 1; l < sizes.length; l++) {
      FloatMatrix activations = free.next();
      FloatMatrix derivatives = l == sizes.length - 1 ? activations : free.next();
      Layer layer =
          new Layer(free.next(), free.next(), activations, derivatives, free.next(), free.next());
      layer.weights.set(weights, model.matrixAt(l), sizes[l - 1], sizes[l]);
      if (l > 1) {
        layer.transposed.setTransposed(layer.weights);
      }
      layer.gradient.clear(sizes[l - 1], sizes[l]);
      layer.biasGradient.clear(1, sizes[l]);
      layers.add(layer);
    }
  }

  /** See {@link MultilayerPerceptron#addGradient}. Ends the pass. */
  void addGradient(
      ExampleBlock block, int[] rows, int from, int to, double scale, double[] gradient) {
    for (int start = from; start < to; start += CHUNK) {
      int count = Math.min(to - start, CHUNK);
      tile.take(block, rows, start, start + count);
      for (int i = 0; i < count; i++) {
        labels[i] = (int) block.label(rows[start + i]);
        factors[i] = (float) (scale * block.weight(rows[start + i]));
      }
      forward(count);
      backward(count);
    }
    for (int l = 1; l < sizes.length; l++) {
      layer(l).gradient.addTo(gradient, model.matrixAt(l));
      layer(l).biasGradient.addTo(gradient, model.biasAt(l));
    }
  }

  private Layer layer(int number) {
    return layers.get(number - 1);
  }

  private void forward(int count) {
    for (int l = 1; l < sizes.length; l++) {
      FloatMatrix out = layer(l).activations;
      out.repeat(weights, model.biasAt(l), count, sizes[l]);
      if (l == 1) {
        tile.addRoundedProducts(layer(l).weights, out);
      } else {
        out.addProduct(layer(l - 1).activations, layer(l).weights);
      }
      if (l < sizes.length - 1) {
        Activations.sigmoid(out);
      } else {
        Activations.toSoftmaxDerivatives(out, labels, factors);
      }
    }
  }

  private void backward(int count) {
    ones.repeat(ONE, 0, count, 1);
    for (int l = sizes.length - 1; l >= 1; l--) {
      Layer layer = layer(l);
      layer.biasGradient.addTransposedProduct(ones, layer.derivatives);
      if (l == 1) {
        tile.addRoundedOuter(layer.derivatives, layer.gradient);
      } else {
        Layer before = layer(l - 1);
        layer.gradient.addTransposedProduct(before.activations, layer.derivatives);
        before.derivatives.clear(count, sizes[l - 1]);
        before.derivatives.addProduct(layer.derivatives, layer.transposed);
        Activations.multiplyBySlopes(before.derivatives, before.activations);
      }
    }
  }
}
