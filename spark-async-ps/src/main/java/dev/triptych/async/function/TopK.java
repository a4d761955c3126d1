package dev.triptych.async.function;

import dev.triptych.async.api.ServerFunctions;
import java.util.Map;

/**
 * The k entries of vector 0 with the largest magnitude, as index, value, index, value and so on.
 *
 * @deprecated Use {@link ServerFunctions.Largest}.
 */
@Deprecated
public final class TopK implements ServerFunction {
  @Override
  public double[] apply(Slice slice, FunctionCall call) {
    double[] k = {call.whole(0, 1, ServerFunctions.MAX_RESULT / 2)};
    VectorView x = slice.vector(call.vector(0));
    var asWeights =
        new dev.triptych.async.api.Slice(
            Math.toIntExact(slice.first()), x.length(), Map.of(Slice.WEIGHTS, x::at));
    return new ServerFunctions.Largest().apply(asWeights, k);
  }

  @Override
  public double[] combine(double[] left, double[] right, FunctionCall call) {
    return new ServerFunctions.Largest().combine(left, right, call.numbers());
  }
}
