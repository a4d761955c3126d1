package dev.triptych.core.kernel;

import java.util.Arrays;

/**
 * The nonlinear functions of a network, in place on the rows of a {@link FloatMatrix} and to about
 * five digits. The loops are short enough for the JIT compiler to vectorize.
 */
public final class Activations {
  private static final float SATURATED = 40;

  private Activations() {}

  /** Applies the logistic function. */
  public static void sigmoid(FloatMatrix inputs) {
    reciprocal(inputs.values, inputs.numRows * inputs.stride, 1);
  }

  /** Turns the derivatives by a layer's sigmoids into those by their inputs. */
  public static void multiplyBySlopes(FloatMatrix derivatives, FloatMatrix sigmoids) {
    float[] values = derivatives.values;
    float[] levels = sigmoids.values;
    for (int k = 0, end = sigmoids.numRows * sigmoids.stride; k < end; k++) {
      values[k] *= levels[k] * (1 - levels[k]);
    }
  }

  /** Turns the scores of each row i into factors[i] · (p_k − [k = labels[i]]), p being softmax. */
  public static void toSoftmaxDerivatives(FloatMatrix scores, int[] labels, float[] factors) {
    float[] values = scores.values;
    for (int row = 0; row < scores.numRows; row++) {
      subtractLargest(values, row * scores.stride, scores.width, (row + 1) * scores.stride);
    }
    reciprocal(values, scores.numRows * scores.stride, 0);
    for (int row = 0; row < scores.numRows; row++) {
      normalize(values, row * scores.stride, scores.width, factors[row]);
      values[row * scores.stride + labels[row]] -= factors[row];
    }
  }

  private static void subtractLargest(float[] values, int at, int count, int end) {
    float largest = values[at];
    for (int k = at + 1; k < at + count; k++) {
      largest = Math.max(largest, values[k]);
    }
    for (int k = at; k < at + count; k++) {
      values[k] -= largest;
    }
    Arrays.fill(values, at + count, end, 0);
  }

  private static void normalize(float[] values, int at, int count, float total) {
    float sum = 0;
    for (int k = at; k < at + count; k++) {
      sum += values[k];
    }
    float share = total / sum;
    for (int k = at; k < at + count; k++) {
      values[k] *= share;
    }
  }

  /** x ← 1 / (offset + e^−x). Squaring e^y − 1 instead of e^y keeps the digits of a small y. */
  private static void reciprocal(float[] values, int length, float offset) {
    for (int i = 0; i < length; i++) {
      values[i] = Math.min(Math.max(values[i], -SATURATED), SATURATED) * (-1f / 128);
    }
    for (int i = 0; i < length; i++) {
      float y = values[i];
      values[i] =
          y * (1 + y * (0.5f + y * (1f / 6 + y * (1f / 24 + y * (1f / 120 + y * (1f / 720))))));
    }
    for (int i = 0; i < length; i++) {
      float y = values[i];
      y *= 2 + y;
      y *= 2 + y;
      y *= 2 + y;
      values[i] = y * (2 + y);
    }
    float base = 1 + offset;
    for (int i = 0; i < length; i++) {
      float y = values[i];
      y *= 2 + y;
      y *= 2 + y;
      values[i] = 1 / (base + y * (2 + y));
    }
  }
}
