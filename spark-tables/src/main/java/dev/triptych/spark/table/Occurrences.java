package dev.triptych.spark.table;

import dev.triptych.spark.read.RecordCursor;
import java.io.Serializable;
import java.util.Comparator;

/** Counts cells of some kind and remembers the first. A class, since Kryo cannot read records. */
final class Occurrences implements Serializable {
  static final Comparator<Occurrences> BY_POSITION =
      Comparator.comparing((Occurrences each) -> each.split).thenComparingLong(each -> each.record);

  long count;
  String split = "";
  long record;
  String text = "";

  void add(RecordCursor at, String cell) {
    if (count++ == 0 || (!at.split().equals(split) && at.split().compareTo(split) < 0)) {
      split = at.split();
      record = at.record();
      text = cell;
    }
  }

  Occurrences merge(Occurrences other) {
    if (other.count > 0 && (count == 0 || BY_POSITION.compare(other, this) < 0)) {
      split = other.split;
      record = other.record;
      text = other.text;
    }
    count += other.count;
    return this;
  }
}
