package dev.triptych.core.kernel;

import static dev.triptych.core.kernel.FloatVectors.exact;
import static dev.triptych.core.kernel.FloatVectors.load;
import static dev.triptych.core.kernel.FloatVectors.splat;
import static jdk.incubator.vector.FloatVector.zero;

import jdk.incubator.vector.FloatVector;
import jdk.incubator.vector.VectorOperators;
import jdk.incubator.vector.VectorSpecies;

/** The vectorized loops of {@link PairKernel}; loaded only where the Vector API is. */
final class PairVectors {
  private static final VectorSpecies<Float> S = FloatVectors.S;

  private static final int LANES = S.length();

  private PairVectors() {}

  static void scores(float[] vectors, int input, int[] outputs, int length, float[] scores) {
    FloatVector s0 = zero(S);
    FloatVector s1 = zero(S);
    FloatVector s2 = zero(S);
    FloatVector s3 = zero(S);
    FloatVector s4 = zero(S);
    FloatVector s5 = zero(S);
    for (int p = 0; p < length; p += LANES) {
      FloatVector x = load(vectors, input + p);
      s0 = load(vectors, outputs[0] + p).fma(x, s0);
      s1 = load(vectors, outputs[1] + p).fma(x, s1);
      s2 = load(vectors, outputs[2] + p).fma(x, s2);
      s3 = load(vectors, outputs[3] + p).fma(x, s3);
      s4 = load(vectors, outputs[4] + p).fma(x, s4);
      s5 = load(vectors, outputs[5] + p).fma(x, s5);
    }
    scores[0] = exact(s0).reduceLanes(VectorOperators.ADD);
    scores[1] = exact(s1).reduceLanes(VectorOperators.ADD);
    scores[2] = exact(s2).reduceLanes(VectorOperators.ADD);
    scores[3] = exact(s3).reduceLanes(VectorOperators.ADD);
    scores[4] = exact(s4).reduceLanes(VectorOperators.ADD);
    scores[5] = exact(s5).reduceLanes(VectorOperators.ADD);
  }

  /** Updates each output before it reads the next, because negatives can repeat. */
  static void update(
      float[] vectors,
      int input,
      float inputStepSize,
      int[] outputs,
      float[] stepSizes,
      int length,
      float[] errors) {
    int o0 = outputs[0];
    int o1 = outputs[1];
    int o2 = outputs[2];
    int o3 = outputs[3];
    int o4 = outputs[4];
    int o5 = outputs[5];
    FloatVector a0 = splat(inputStepSize * errors[0]);
    FloatVector a1 = splat(inputStepSize * errors[1]);
    FloatVector a2 = splat(inputStepSize * errors[2]);
    FloatVector a3 = splat(inputStepSize * errors[3]);
    FloatVector a4 = splat(inputStepSize * errors[4]);
    FloatVector a5 = splat(inputStepSize * errors[5]);
    FloatVector b0 = splat(stepSizes[0] * errors[0]);
    FloatVector b1 = splat(stepSizes[1] * errors[1]);
    FloatVector b2 = splat(stepSizes[2] * errors[2]);
    FloatVector b3 = splat(stepSizes[3] * errors[3]);
    FloatVector b4 = splat(stepSizes[4] * errors[4]);
    FloatVector b5 = splat(stepSizes[5] * errors[5]);
    for (int p = 0; p < length; p += LANES) {
      FloatVector x = load(vectors, input + p);
      FloatVector y = load(vectors, o0 + p);
      FloatVector next = y.fma(a0, x);
      x.fma(b0, y).intoArray(vectors, o0 + p);
      y = load(vectors, o1 + p);
      next = y.fma(a1, next);
      x.fma(b1, y).intoArray(vectors, o1 + p);
      y = load(vectors, o2 + p);
      next = y.fma(a2, next);
      x.fma(b2, y).intoArray(vectors, o2 + p);
      y = load(vectors, o3 + p);
      next = y.fma(a3, next);
      x.fma(b3, y).intoArray(vectors, o3 + p);
      y = load(vectors, o4 + p);
      next = y.fma(a4, next);
      x.fma(b4, y).intoArray(vectors, o4 + p);
      y = load(vectors, o5 + p);
      x.fma(b5, y).intoArray(vectors, o5 + p);
      y.fma(a5, next).intoArray(vectors, input + p);
    }
  }
}
