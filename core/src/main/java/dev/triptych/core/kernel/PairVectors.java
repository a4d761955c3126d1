package dev.triptych.core.kernel;

import static jdk.incubator.vector.FloatVector.broadcast;
import static jdk.incubator.vector.FloatVector.fromArray;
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
      FloatVector x = fromArray(S, vectors, input + p);
      s0 = fromArray(S, vectors, outputs[0] + p).fma(x, s0);
      s1 = fromArray(S, vectors, outputs[1] + p).fma(x, s1);
      s2 = fromArray(S, vectors, outputs[2] + p).fma(x, s2);
      s3 = fromArray(S, vectors, outputs[3] + p).fma(x, s3);
      s4 = fromArray(S, vectors, outputs[4] + p).fma(x, s4);
      s5 = fromArray(S, vectors, outputs[5] + p).fma(x, s5);
    }
    scores[0] = s0.reduceLanes(VectorOperators.ADD);
    scores[1] = s1.reduceLanes(VectorOperators.ADD);
    scores[2] = s2.reduceLanes(VectorOperators.ADD);
    scores[3] = s3.reduceLanes(VectorOperators.ADD);
    scores[4] = s4.reduceLanes(VectorOperators.ADD);
    scores[5] = s5.reduceLanes(VectorOperators.ADD);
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
    FloatVector a0 = broadcast(S, inputStepSize * errors[0]);
    FloatVector a1 = broadcast(S, inputStepSize * errors[1]);
    FloatVector a2 = broadcast(S, inputStepSize * errors[2]);
    FloatVector a3 = broadcast(S, inputStepSize * errors[3]);
    FloatVector a4 = broadcast(S, inputStepSize * errors[4]);
    FloatVector a5 = broadcast(S, inputStepSize * errors[5]);
    FloatVector b0 = broadcast(S, stepSizes[0] * errors[0]);
    FloatVector b1 = broadcast(S, stepSizes[1] * errors[1]);
    FloatVector b2 = broadcast(S, stepSizes[2] * errors[2]);
    FloatVector b3 = broadcast(S, stepSizes[3] * errors[3]);
    FloatVector b4 = broadcast(S, stepSizes[4] * errors[4]);
    FloatVector b5 = broadcast(S, stepSizes[5] * errors[5]);
    for (int p = 0; p < length; p += LANES) {
      FloatVector x = fromArray(S, vectors, input + p);
      FloatVector y = fromArray(S, vectors, o0 + p);
      FloatVector next = y.fma(a0, x);
      x.fma(b0, y).intoArray(vectors, o0 + p);
      y = fromArray(S, vectors, o1 + p);
      next = y.fma(a1, next);
      x.fma(b1, y).intoArray(vectors, o1 + p);
      y = fromArray(S, vectors, o2 + p);
      next = y.fma(a2, next);
      x.fma(b2, y).intoArray(vectors, o2 + p);
      y = fromArray(S, vectors, o3 + p);
      next = y.fma(a3, next);
      x.fma(b3, y).intoArray(vectors, o3 + p);
      y = fromArray(S, vectors, o4 + p);
      next = y.fma(a4, next);
      x.fma(b4, y).intoArray(vectors, o4 + p);
      y = fromArray(S, vectors, o5 + p);
      x.fma(b5, y).intoArray(vectors, o5 + p);
      y.fma(a5, next).intoArray(vectors, input + p);
    }
  }
}
