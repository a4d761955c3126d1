package dev.triptych.async.function;

/**
 * A function that runs on every shard and takes a {@link FunctionCall}.
 *
 * @deprecated Implement {@link dev.triptych.async.api.ServerFunction}.
 */
@Deprecated
public interface ServerFunction extends dev.triptych.async.api.ServerFunction {
  /** Returns the result of one shard. */
  double[] apply(Slice slice, FunctionCall call);

  @Override
  default double[] apply(dev.triptych.async.api.Slice slice, double[] encoded) {
    return apply(
        new Slice(slice.first(), slice.length(), slice.vectors()),
        FunctionCall.decode(this, encoded));
  }

  /** Merges two results at the caller; adds them by default. */
  default double[] combine(double[] left, double[] right, FunctionCall call) {
    return dev.triptych.async.api.ServerFunction.super.combine(left, right, call.numbers());
  }

  @Override
  default double[] combine(double[] left, double[] right, double[] encoded) {
    return combine(left, right, FunctionCall.decode(this, encoded));
  }

  /** Transforms the merged result at the caller. */
  default double[] finish(double[] combined, FunctionCall call) {
    return combined;
  }
}
