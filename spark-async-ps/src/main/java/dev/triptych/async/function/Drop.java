package dev.triptych.async.function;

/**
 * Removes the named scratch vectors.
 *
 * @deprecated Current server functions keep no state.
 */
@Deprecated
public final class Drop implements ServerFunction {
  @Override
  public double[] apply(Slice slice, FunctionCall call) {
    call.vectors().forEach(slice::drop);
    return new double[0];
  }
}
