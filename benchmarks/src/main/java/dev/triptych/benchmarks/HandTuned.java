package dev.triptych.benchmarks;

import dev.triptych.cli.Comparison;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import org.apache.spark.sql.SparkSession;

/**
 * What somebody gains who tunes by hand: passes over the data until 1 % and .1 % of the way to the
 * optimum are left, with the step size and mini-batch that training chooses and with the best of a
 * grid around them.
 *
 * <p>{@code bin/benchmark HandTuned DATA…}, each perhaps with further options
 */
public final class HandTuned {
  private static final double[] LEVELS = {0.01, 0.001};
  private static final double[] FACTORS = {0.001, 0.004, 0.016, 0.0625, 0.25, 0.5, 1, 2, 4};
  private static final int[] BATCHES = {4, 16, 64};

  private HandTuned() {}

  /** Each argument is a value of {@code --data}, perhaps with further options. */
  public static void main(String[] args) throws Exception {
    try (SparkSession spark = LocalSpark.open()) {
      System.out.println("| data | mode | chosen: 1%, 0.1% | best of 27 | ratios |");
      System.out.println("|---|---|---|---|---|");
      for (String data : args) {
        double optimum = Defaults.optimum(spark, data);
        for (String mode : List.of("async", "gossip")) {
          print(spark, data, mode, optimum);
        }
      }
    }
  }

  private static void print(SparkSession spark, String data, String mode, double optimum) {
    String options = "--data " + data + " --modes " + mode + " --epochs 30 --no-weights";
    Run chosen = run(spark, options);
    double stepSize = Double.parseDouble(chosen.settings().get("step-size"));
    List<Run> grid = new ArrayList<>();
    for (double factor : FACTORS) {
      for (int batch : BATCHES) {
        grid.add(
            run(
                spark,
                String.format(
                    Locale.ROOT,
                    "%s --step-size %s --batch %d",
                    options,
                    factor * stepSize,
                    batch)));
      }
    }
    StringBuilder line = new StringBuilder("| %s | %s |".formatted(data, mode));
    List<Double> ours = new ArrayList<>();
    List<Double> best = new ArrayList<>();
    for (double level : LEVELS) {
      ours.add(Defaults.passes(chosen, optimum, level));
      best.add(
          Collections.min(grid.stream().map(r -> Defaults.passes(r, optimum, level)).toList()));
    }
    line.append(" %.1f, %.1f |".formatted(ours.get(0), ours.get(1)));
    line.append(" %.1f, %.1f |".formatted(best.get(0), best.get(1)));
    line.append(" %.2f, %.2f |".formatted(ours.get(0) / best.get(0), ours.get(1) / best.get(1)));
    System.out.println(line);
  }

  private static Run run(SparkSession spark, String options) {
    return Comparison.run(spark, options).file().runs().get(0);
  }
}
