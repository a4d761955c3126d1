package dev.triptych.async.function;

import java.util.stream.IntStream;

/**
 * The L1 norm of vector 0.
 *
 * @deprecated Implement {@link dev.triptych.async.api.ServerFunction}.
 */
@Deprecated
public final class L1Norm implements ServerFunction {
  @Override
  public double[] apply(Slice slice, FunctionCall call) {
    VectorView x = slice.vector(call.vector(0));
    return new double[] {IntStream.range(0, x.length()).mapToDouble(x::at).map(Math::abs).sum()};
  }
}
