package dev.triptych.core.kernel;

/**
 * Float32 SGD steps on the logistic loss of one input vector with a true output vector and several
 * negatives. All are rows of one array. Not thread-safe.
 */
public final class PairKernel {
  /** The vectorized loops keep exactly this many in registers. */
  public static final int NUM_NEGATIVES = 5;

  /** Rows are padded with zeros to a multiple of this. */
  static final int BLOCK = 8;

  private static final int MAX_SCORE = 8;
  private static final int STEPS_PER_UNIT = 64;
  private static final float[] SIGMOID = new float[2 * MAX_SCORE * STEPS_PER_UNIT];

  static {
    for (int k = 0; k < SIGMOID.length; k++) {
      SIGMOID[k] = (float) (1 / (1 + StrictMath.exp(MAX_SCORE - (k + 0.5) / STEPS_PER_UNIT)));
    }
  }

  private final float[] vectors;
  private final float[] stepSizes;
  private final int stride;

  // Of the true output and then the negatives.
  private final int[] offsets = new int[1 + NUM_NEGATIVES];
  private final float[] outputStepSizes = new float[offsets.length];
  private final float[] errors = new float[offsets.length];

  // The JIT compiler vectorizes only loops whose arrays have the same index.
  private final float[] input;
  private final float[] output;
  private final float[] nextInput;

  /**
   * Creates a kernel that changes the vectors in place.
   *
   * @param stepSizes by row
   */
  public PairKernel(float[] vectors, float[] stepSizes, int width) {
    this.vectors = vectors;
    this.stepSizes = stepSizes;
    this.stride = stride(width);
    this.input = new float[stride];
    this.output = new float[stride];
    this.nextInput = new float[stride];
  }

  /** Returns the length of a row with its padding. */
  public static int stride(int width) {
    return (width + BLOCK - 1) / BLOCK * BLOCK;
  }

  /** Sets the k-th negative of the next steps. */
  public void setNegative(int k, int row) {
    offsets[1 + k] = row * stride;
    outputStepSizes[1 + k] = stepSizes[row];
  }

  /** Takes one step. A negative that equals the true output is skipped. */
  public void step(int inputRow, int outputRow) {
    int at = inputRow * stride;
    offsets[0] = outputRow * stride;
    outputStepSizes[0] = stepSizes[outputRow];
    if (Kernels.HAS_VECTORS) {
      PairVectors.scores(vectors, at, offsets, stride, errors);
    } else {
      scores(at);
    }
    errors[0] = 1 - sigmoid(errors[0]);
    for (int k = 1; k < errors.length; k++) {
      errors[k] = offsets[k] == offsets[0] ? 0 : -sigmoid(errors[k]);
    }
    if (Kernels.HAS_VECTORS) {
      PairVectors.update(
          vectors, at, stepSizes[inputRow], offsets, outputStepSizes, stride, errors);
    } else {
      update(at, stepSizes[inputRow]);
    }
  }

  private static float sigmoid(float score) {
    int index = (int) ((score + MAX_SCORE) * STEPS_PER_UNIT);
    return SIGMOID[Math.max(0, Math.min(SIGMOID.length - 1, index))];
  }

  private void scores(int at) {
    for (int k = 0; k < offsets.length; k++) {
      float even = 0;
      float odd = 0;
      for (int p = 0, other = offsets[k]; p < stride; p += 2) {
        even += vectors[at + p] * vectors[other + p];
        odd += vectors[at + p + 1] * vectors[other + p + 1];
      }
      errors[k] = even + odd;
    }
  }

  private void update(int at, float stepSize) {
    System.arraycopy(vectors, at, input, 0, stride);
    System.arraycopy(input, 0, nextInput, 0, stride);
    for (int k = 0; k < offsets.length; k++) {
      System.arraycopy(vectors, offsets[k], output, 0, stride);
      add(stepSize * errors[k], output, nextInput);
      add(outputStepSizes[k] * errors[k], input, output);
      System.arraycopy(output, 0, vectors, offsets[k], stride);
    }
    System.arraycopy(nextInput, 0, vectors, at, stride);
  }

  private static void add(float factor, float[] source, float[] target) {
    for (int p = 0; p < target.length; p++) {
      target[p] += factor * source[p];
    }
  }
}
