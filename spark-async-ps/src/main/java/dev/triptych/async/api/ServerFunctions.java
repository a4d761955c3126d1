package dev.triptych.async.api;

/** The built-in {@link ServerFunction}s. */
public final class ServerFunctions {
  private ServerFunctions() {}

  /** ‖w‖₂: one number. */
  public static final class L2Norm implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      double sum = 0;
      for (int j = 0; j < slice.length(); j++) {
        sum += slice.weight(j) * slice.weight(j);
      }
      return new double[] {Math.sqrt(sum)};
    }

    @Override
    public double[] combine(double[] left, double[] right, double[] numbers) {
      return new double[] {Math.hypot(left[0], right[0])};
    }
  }
}
