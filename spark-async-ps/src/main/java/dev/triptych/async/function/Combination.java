package dev.triptych.async.function;

/**
 * Sets z to ax + by, for the vectors z (scratch), x, y and the numbers a, b; y and b are optional.
 *
 * @deprecated Current server functions keep no state.
 */
@Deprecated
public final class Combination implements ServerFunction {
  @Override
  public double[] apply(Slice slice, FunctionCall call) {
    boolean hasY = call.vectors().size() > 2;
    VectorView x = slice.vector(call.vector(1));
    VectorView y = hasY ? slice.vector(call.vector(2)) : x;
    double a = call.number(0);
    double b = hasY ? call.number(1) : 0;
    ScratchVector z = slice.writable(call.vector(0));
    for (int j = 0; j < z.length(); j++) {
      z.put(j, a * x.at(j) + (hasY ? b * y.at(j) : 0));
    }
    return new double[0];
  }
}
