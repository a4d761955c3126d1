package dev.triptych.spark.table;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.function.Predicate;

/** Finds values such as -999, which lie further from the others than those do from each other. */
final class Markers {
  private static final int MAX_PER_END = 3;
  private static final int MIN_ROWS = 3;

  private Markers() {}

  /**
   * Returns the far values that are frequent or all nines.
   *
   * @param counts of the column's values in the sample, which may lack its extremes
   */
  static List<Double> find(ColumnProfile.Numbers numbers, NavigableMap<Double, Double> counts) {
    counts.putIfAbsent(numbers.min + 0.0, 0.0);
    counts.putIfAbsent(numbers.max + 0.0, 0.0);
    List<Double> values = new ArrayList<>(counts.keySet());
    Predicate<Double> isSuspect =
        value ->
            isNines(value)
                || (counts.getOrDefault(value, 0.0) >= MIN_ROWS
                    && values.size() > ColumnProfile.FEW_VALUES);
    int limit = Math.min(MAX_PER_END, (values.size() - 3) / 2);
    int last = values.size() - 1;
    int low = 0;
    int high = last;
    while (low < limit && isSuspect.test(values.get(low))) {
      low++;
    }
    while (last - high < limit && isSuspect.test(values.get(high))) {
      high--;
    }
    // The ordinary values take back each suspect that is near them.
    while (true) {
      double range = values.get(high) - values.get(low);
      if (low > 0 && values.get(low) - values.get(low - 1) <= range) {
        low--;
      } else if (high < last && values.get(high + 1) - values.get(high) <= range) {
        high++;
      } else {
        values.subList(low, high + 1).clear();
        return values;
      }
    }
  }

  static boolean isNines(double value) {
    return plain(value).matches("[-9]9+(\\.9+)?");
  }

  static double[] without(double[] x, List<Double> markers) {
    return Arrays.stream(x).map(value -> markers.contains(value) ? Double.NaN : value).toArray();
  }

  static String plain(double value) {
    return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
  }
}
