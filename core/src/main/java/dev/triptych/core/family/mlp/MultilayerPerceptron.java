package dev.triptych.core.family.mlp;

import static dev.triptych.core.Arguments.check;

import dev.ludovic.netlib.blas.BLAS;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.RowTile;
import dev.triptych.core.family.linear.Softmax;
import dev.triptych.core.kernel.Fma;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Standardizable;
import dev.triptych.core.plan.ModelFamily;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Dense layers with the logistic function between them and softmax behind the last: a_l = σ(W_lᵀ
 * a_{l−1} + b_l), ℓ = −log p_y, as MLlib's MultilayerPerceptronClassifier has them. Weights: the
 * matrices W_1 (d × h_1), W_2, …, each row by row, so that a row belongs to one input; then all
 * biases, which are not penalized. Matrices start uniformly in ±√(6/(in + out)), those before a
 * logistic function in four times that (Glorot, Bengio, AISTATS 2010); biases at 0.
 *
 * <p>Works through rows in chunks by matrix products: the first layer by stored entries, others
 * with BLAS or as a {@link NarrowLayer}. A {@link RoundedPass} does the same in single precision.
 *
 * @param layers sizes d, h_1, …, K: features, hidden layers, classes
 */
@SuppressWarnings("ArrayRecordComponent")
public record MultilayerPerceptron(int... layers) implements Standardizable, ModelFamily.Member {
  private static final BLAS BLAS_3 = Fma.blas();

  /** Rows of a chunk: enough for matrix products, few enough for the caches. */
  private static final int CHUNK = 256;

  /**
   * @throws IllegalArgumentException for no hidden layer, less than two classes, or more weights
   *     than an array holds
   */
  public MultilayerPerceptron {
    if (layers.length < 3) {
      throw new IllegalArgumentException(
          "expected at least one hidden layer between features and classes, got "
              + Arrays.toString(layers));
    }
    layers = layers.clone();
    long numParameters = 0;
    for (int l = 0; l < layers.length; l++) {
      check(layers[l] >= 1, "a layer cannot have %s units", layers[l]);
      numParameters += l == 0 ? 0 : (layers[l - 1] + 1L) * layers[l];
      Model.requireArray(numParameters);
    }
    check(layers[layers.length - 1] >= 2, "at least 2 classes, got %s", layers[layers.length - 1]);
  }

  /** Where the matrix into layer l ≥ 1 starts; its row i has the weights of input i. */
  public int matrixAt(int layer) {
    int at = 0;
    for (int l = 1; l < layer; l++) {
      at += layers[l - 1] * layers[l];
    }
    return at;
  }

  /** Where the biases of layer l ≥ 1 start. */
  public int biasAt(int layer) {
    int at = numPenalized();
    for (int l = 1; l < layer; l++) {
      at += layers[l];
    }
    return at;
  }

  /** Returns the size of all matrices but the first. */
  public static long numHiddenWeights(int[] layers) {
    return IntStream.range(2, layers.length).mapToLong(l -> (long) layers[l - 1] * layers[l]).sum();
  }

  private int numClasses() {
    return layers[layers.length - 1];
  }

  @Override
  public ModelFamily family() {
    return new NetworkFamily(this);
  }

  @Override
  public boolean suitsImages() {
    return true;
  }

  /** A sigmoid saturates, so a network can learn a code such as −999 beside the usual values. */
  @Override
  public double outlierShare() {
    return 0.1;
  }

  @Override
  public int numFeatures() {
    return layers[0];
  }

  @Override
  public int parametersPerFeature() {
    return layers[1];
  }

  @Override
  public int numParameters() {
    return biasAt(layers.length);
  }

  @Override
  public int numPenalized() {
    return matrixAt(layers.length);
  }

  @Override
  public LabelKind labelKind() {
    return LabelKind.CLASS;
  }

  @Override
  public InitialWeights initialWeights(long seed) {
    List<InitialWeights.Range> ranges = new ArrayList<>();
    for (int l = 1; l < layers.length; l++) {
      double glorot = Math.sqrt(6.0 / (layers[l - 1] + layers[l]));
      boolean last = l == layers.length - 1;
      ranges.add(new InitialWeights.Range(matrixAt(l + 1), last ? glorot : 4 * glorot));
    }
    return new InitialWeights.Drawn(seed, 0, 1, 0, ranges);
  }

  @Override
  public double score(ExampleBlock block, int row, double[] weights) {
    Pass pass = new Pass(block, null, 1, weights);
    pass.forward(row, row + 1);
    return Softmax.largest(pass.activations[layers.length - 1], 0, numClasses());
  }

  @Override
  public double[] scores(ExampleBlock block, double[] weights) {
    double[] scores = new double[block.numRows()];
    forward(block, weights, scores, false);
    return scores;
  }

  @Override
  public double lossSumWithScores(ExampleBlock block, double[] weights, double[] scores) {
    return forward(block, weights, scores, true);
  }

  /** Returns the loss sum if asked to; otherwise the labels need not be classes. */
  private double forward(ExampleBlock block, double[] weights, double[] scores, boolean sumsLoss) {
    Pass pass = new Pass(block, null, block.numRows(), weights);
    double lossSum = 0;
    for (int start = 0; start < block.numRows(); start += CHUNK) {
      int end = Math.min(block.numRows(), start + CHUNK);
      pass.forward(start, end);
      for (int row = start; row < end; row++) {
        scores[row] =
            Softmax.largest(
                pass.activations[layers.length - 1], (row - start) * numClasses(), numClasses());
      }
      lossSum += sumsLoss ? pass.toDerivatives(start, end, 0) : 0;
    }
    pass.buffers.release();
    return lossSum;
  }

  @Override
  public double lossSum(ExampleBlock block, double[] weights) {
    return new Pass(block, null, block.numRows(), weights).run(0, block.numRows(), 0, null);
  }

  @Override
  public void addGradient(
      ExampleBlock block,
      int[] rows,
      int from,
      int to,
      double[] weights,
      double scale,
      double[] gradient) {
    new Pass(block, rows, to - from, weights).run(from, to, scale, gradient);
  }

  @Override
  public void addRoundedGradient(
      ExampleBlock block,
      int[] rows,
      int from,
      int to,
      double[] weights,
      double scale,
      double[] gradient) {
    NetworkBuffers buffers = NetworkBuffers.borrow();
    new RoundedPass(this, weights, buffers).addGradient(block, rows, from, to, scale, gradient);
    buffers.release();
  }

  @Override
  public double addLossGradient(
      ExampleBlock block, double[] weights, double scale, double[] gradient) {
    int numRows = block.numRows();
    return new Pass(block, null, numRows, weights).run(0, numRows, scale, gradient);
  }

  /** Works through some rows of a block at given weights. Not thread-safe. */
  private final class Pass {
    private final ExampleBlock block;
    private final int @Nullable [] rows;
    private final double[] weights;
    // By layer, 0 being empty; in each by row of the chunk, then unit.
    private final double[][] activations = new double[layers.length][];
    private final NetworkBuffers buffers = NetworkBuffers.borrow();
    private final RowTile tile = buffers.tile;
    private final @Nullable NarrowLayer[] narrow = new NarrowLayer[layers.length];

    Pass(ExampleBlock block, int @Nullable [] rows, int numRows, double[] weights) {
      this.block = block;
      this.rows = rows;
      this.weights = weights;
      for (int l = 1; l < layers.length; l++) {
        activations[l] = buffers.array(l, Math.multiplyExact(Math.min(CHUNK, numRows), layers[l]));
        if (l > 1 && numRows > 1 && NarrowLayer.suits(layers[l - 1], layers[l])) {
          narrow[l] = new NarrowLayer(weights, matrixAt(l), layers[l - 1], layers[l]);
        }
      }
    }

    /** Σ c ℓ over some rows; adds scale · Σ c ∂ℓ/∂w where there is a gradient. Ends the pass. */
    double run(int from, int to, double scale, double @Nullable [] gradient) {
      double lossSum = 0;
      for (int start = from; start < to; start += CHUNK) {
        int end = Math.min(to, start + CHUNK);
        forward(start, end);
        lossSum += toDerivatives(start, end, scale);
        if (gradient != null) {
          backward(start, end, gradient);
        }
      }
      buffers.release();
      return lossSum;
    }

    private int row(int i) {
      return rows == null ? i : rows[i];
    }

    /** Activations of the hidden layers and scores of the last, for rows start to end. */
    void forward(int start, int end) {
      int count = end - start;
      for (int l = 1; l < layers.length; l++) {
        double[] out = activations[l];
        int size = layers[l];
        int bias = biasAt(l);
        for (int i = 0; i < count; i++) {
          System.arraycopy(weights, bias, out, i * size, size);
        }
        if (l == 1) {
          tile.take(block, rows, start, end);
          tile.addProducts(weights, size, out);
        } else if (narrow[l] != null) {
          narrow[l].forward(activations[l - 1], count, out);
        } else {
          double[] in = activations[l - 1];
          int before = layers[l - 1];
          // out += W_lᵀ in
          int at = matrixAt(l);
          addProduct("NN", size, count, before, weights, at, in, out, 0);
        }
        if (l < layers.length - 1) {
          Kernels.sigmoid(out, count * size);
        }
      }
    }

    /** Turns the scores into ∂/∂score of scale · c ℓ; returns Σ c ℓ. */
    double toDerivatives(int start, int end, double scale) {
      double[] scores = activations[layers.length - 1];
      int numClasses = numClasses();
      double sum = 0;
      for (int i = start; i < end; i++) {
        double weight = block.weight(row(i));
        int label = (int) block.label(row(i));
        int at = (i - start) * numClasses;
        sum += weight * Softmax.toDerivatives(scores, at, numClasses, label, scale * weight);
      }
      return sum;
    }

    /** Adds the gradient; the activations of layer l turn into its derivatives on the way. */
    void backward(int start, int end, double[] gradient) {
      int count = end - start;
      for (int l = layers.length - 1; l >= 1; l--) {
        double[] derivatives = activations[l];
        int size = layers[l];
        int before = layers[l - 1];
        int bias = biasAt(l);
        for (int i = 0; i < count; i++) {
          Kernels.axpy(1, derivatives, i * size, gradient, bias, size);
        }
        if (l == 1) {
          tile.addOuter(derivatives, size, gradient);
          return;
        }
        double[] in = activations[l - 1];
        int at = matrixAt(l);

        double[] errors = buffers.array(0, count * before);
        Arrays.fill(errors, 0, count * before, 0);
        if (narrow[l] != null) {
          narrow[l].backward(in, derivatives, count, gradient, errors);
        } else {
          addProduct("NT", size, before, count, derivatives, 0, in, gradient, at);
          addProduct("TN", before, count, size, weights, at, derivatives, errors, 0);
        }
        for (int k = 0; k < count * before; k++) {
          in[k] = errors[k] * in[k] * (1 - in[k]);
        }
      }
    }
  }

  /**
   * c += A B, which is m × n, from {@code c[cAt]} on, A being {@code a} from {@code aAt} on. All by
   * column.
   *
   * @param forms N, or T where the array has the transposed matrix, of A and of B
   */
  private static void addProduct(
      String forms, int m, int n, int k, double[] a, int aAt, double[] b, double[] c, int cAt) {
    int rowsOfA = forms.startsWith("N") ? m : k;
    int rowsOfB = forms.endsWith("N") ? k : n;
    String ofA = forms.substring(0, 1);
    String ofB = forms.substring(1);
    BLAS_3.dgemm(ofA, ofB, m, n, k, 1, a, aAt, rowsOfA, b, 0, rowsOfB, 1, c, cAt, m);
  }

  /** Near the start, of all layers together: hidden activations are about ½, σ′ at most ¼. */
  @Override
  public double curvatureBound(double squaredNorm) {
    double bound = 0;
    for (int l = 1; l < layers.length; l++) {
      double inputs = l == 1 ? squaredNorm : layers[l - 1] / 4.0;
      bound += 0.5 * (1 + inputs) * Math.pow(1 / 16.0, layers.length - 1 - l);
    }
    return bound;
  }

  @Override
  public MultilayerPerceptron withNumFeatures(int newNumFeatures) {
    int[] changed = layers.clone();
    changed[0] = newNumFeatures;
    return new MultilayerPerceptron(changed);
  }
}
