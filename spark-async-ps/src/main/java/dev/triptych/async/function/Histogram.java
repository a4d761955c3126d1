package dev.triptych.async.function;

import dev.triptych.async.api.ServerFunctions;

/**
 * Counts the values of vector 0 below low, in n equal bins, and above high, for the numbers low,
 * high and n.
 *
 * @deprecated Implement {@link dev.triptych.async.api.ServerFunction}.
 */
@Deprecated
public final class Histogram implements ServerFunction {
  @Override
  public double[] apply(Slice slice, FunctionCall call) {
    VectorView x = slice.vector(call.vector(0));
    double low = call.number(0);
    double high = call.number(1);
    int n = call.whole(2, 1, ServerFunctions.MAX_RESULT - 2);
    boolean isRange = low < high && Double.isFinite(high - low);
    FunctionCall.require(isRange, "expected low < high, got %s and %s", low, high);
    double[] counts = new double[n + 2];
    for (int j = 0; j < x.length(); j++) {
      int bin = 1 + Math.min(n - 1, (int) ((x.at(j) - low) / (high - low) * n));
      counts[x.at(j) < low ? 0 : x.at(j) > high ? n + 1 : bin]++;
    }
    return counts;
  }
}
