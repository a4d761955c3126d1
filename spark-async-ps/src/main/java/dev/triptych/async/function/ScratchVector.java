package dev.triptych.async.function;

import java.util.function.IntToDoubleFunction;

/**
 * A writable vector that lives as long as its shard stays on its server.
 *
 * @deprecated Current server functions keep no state.
 */
@Deprecated
public final class ScratchVector implements VectorView, IntToDoubleFunction {
  private final double[] values;

  ScratchVector(int length) {
    values = new double[length];
  }

  @Override
  public int length() {
    return values.length;
  }

  @Override
  public double at(int position) {
    return values[position];
  }

  @Override
  public double applyAsDouble(int position) {
    return values[position];
  }

  public void put(int position, double value) {
    values[position] = value;
  }
}
