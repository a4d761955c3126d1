package dev.triptych.async.function;

import java.util.stream.IntStream;

/**
 * The dot product of vectors 0 and 1.
 *
 * @deprecated Implement {@link dev.triptych.async.api.ServerFunction}.
 */
@Deprecated
public final class Dot implements ServerFunction {
  @Override
  public double[] apply(Slice slice, FunctionCall call) {
    VectorView x = slice.vector(call.vector(0));
    VectorView y = slice.vector(call.vector(1));
    return new double[] {IntStream.range(0, x.length()).mapToDouble(j -> x.at(j) * y.at(j)).sum()};
  }
}
