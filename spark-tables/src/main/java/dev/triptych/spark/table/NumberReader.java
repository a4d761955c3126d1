package dev.triptych.spark.table;

import dev.triptych.core.data.Decimals;
import dev.triptych.spark.read.Cells;
import dev.triptych.spark.read.DecimalMark;
import java.io.Serializable;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.unsafe.types.UTF8String;
import org.jspecify.annotations.Nullable;

/** Reads the cells of a checked numeric column. A missing value is NaN. */
record NumberReader(Cells cells, DecimalMark decimal) implements Serializable {
  /** Takes a value in Spark's internal form. */
  double read(@Nullable Object cell) {
    double value;
    if (cell == null) {
      return Double.NaN;
    } else if (cell instanceof UTF8String text) {
      value =
          decimal == DecimalMark.POINT
              ? Decimals.parse(text.getBytes(), 0, text.numBytes())
              : Double.NaN;
      value = Double.isNaN(value) ? parse(text.toString()) : value;
    } else if (cell instanceof Boolean flag) {
      value = flag ? 1 : 0;
    } else {
      value = cell instanceof Decimal exact ? exact.toDouble() : ((Number) cell).doubleValue();
    }
    return cells.isMissing(value) ? Double.NaN : value;
  }

  double parse(String cell) {
    String text = Cells.trim(cell);
    String digits = Units.of(text).isEmpty() ? text : Units.strip(text);
    if (cells.isMissing(digits)) {
      return Double.NaN;
    }
    double value = decimal.parse(digits);
    return Double.isNaN(value) ? Ranges.midpoint(digits, decimal) : value;
  }
}
