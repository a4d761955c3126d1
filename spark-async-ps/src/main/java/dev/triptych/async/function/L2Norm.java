package dev.triptych.async.function;

import java.util.stream.IntStream;

/**
 * The L2 norm of vector 0.
 *
 * @deprecated Use {@link dev.triptych.async.api.ServerFunctions.L2Norm}.
 */
@Deprecated
public final class L2Norm implements ServerFunction {
  @Override
  public double[] apply(Slice slice, FunctionCall call) {
    VectorView x = slice.vector(call.vector(0));
    return new double[] {IntStream.range(0, x.length()).mapToDouble(x::at).map(v -> v * v).sum()};
  }

  @Override
  public double[] finish(double[] combined, FunctionCall call) {
    return new double[] {Math.sqrt(combined[0])};
  }
}
