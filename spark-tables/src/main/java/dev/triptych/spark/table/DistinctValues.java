package dev.triptych.spark.table;

import dev.triptych.spark.read.RecordCursor;
import java.io.Serializable;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.unsafe.types.UTF8String;

/** The distinct values of a column: exact up to a limit, and optionally estimated beyond it. */
final class DistinctValues implements Serializable {
  private static final int SKETCH_BITS = 1 << 19;

  private final int limit;
  private final boolean estimates;
  private final Map<String, Occurrences> values = new HashMap<>();
  private long[] sketch = {};

  DistinctValues(int limit, boolean estimates) {
    this.limit = limit;
    this.estimates = estimates;
  }

  void add(RecordCursor at, String value) {
    if (isExact()) {
      values.computeIfAbsent(value, unused -> new Occurrences()).add(at, value);
    } else {
      addToSketch(value);
    }
  }

  void merge(DistinctValues other) {
    other.values.forEach(
        (value, seen) -> {
          if (isExact()) {
            values.merge(value, seen, Occurrences::merge);
          } else {
            addToSketch(value);
          }
        });
    sketch = Arrays.copyOf(sketch, Math.max(sketch.length, other.sketch.length));
    for (int i = 0; i < other.sketch.length; i++) {
      sketch[i] |= other.sketch[i];
    }
  }

  private void addToSketch(String value) {
    if (estimates) {
      sketch = sketch.length == 0 ? new long[SKETCH_BITS / Long.SIZE] : sketch;
      int bit = UTF8String.fromString(value).hashCode() & (SKETCH_BITS - 1);
      sketch[bit / Long.SIZE] |= 1L << bit;
    }
  }

  boolean isExact() {
    return values.size() <= limit;
  }

  /** Returns all values if {@link #isExact}, else one more than the limit. */
  Map<String, Occurrences> values() {
    return values;
  }

  Stream<Occurrences> byPosition() {
    return values.values().stream().sorted(Occurrences.BY_POSITION);
  }

  /** Returns the number of values, beyond the limit by linear counting, which saturates at 7e6. */
  long count() {
    if (isExact() || !estimates) {
      return values.size();
    }
    values.keySet().forEach(this::addToSketch);
    double unset = Math.max(1, SKETCH_BITS - Arrays.stream(sketch).map(Long::bitCount).sum());
    return Math.round(-SKETCH_BITS * Math.log(unset / SKETCH_BITS));
  }
}
