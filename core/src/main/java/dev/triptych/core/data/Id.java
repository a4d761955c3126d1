package dev.triptych.core.data;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A value of an ID column, as a key that its owner reuses. An integer equals its decimal text, so
 * an ID keeps its entry when its column changes type. Not thread-safe.
 */
public final class Id {
  // A tag is the column, followed by two bits for the kind.
  private static final int SHARED = 0;
  private static final int NULL = 1;
  private static final int INTEGER = 2;
  private static final int TEXT = 3;
  private static final int MAX_DIGITS = 19;

  int tag;

  /** The integer, or a hash of the text. */
  long value;

  // A text is the range from..to.
  byte[] text = {};
  int from;
  int to;

  /** Becomes the key that stands for all rare and unseen IDs of a column. */
  public Id setShared(int column) {
    return set(column, SHARED, 0);
  }

  public Id setNull(int column) {
    return set(column, NULL, 0);
  }

  public Id setInteger(int column, long integer) {
    return set(column, INTEGER, integer);
  }

  /** Becomes equal to another key, whose text it shares. */
  public void set(Id other) {
    tag = other.tag;
    value = other.value;
    if (isText()) {
      text = other.text;
      from = other.from;
      to = other.to;
    }
  }

  /** Refers to these UTF-8 bytes, unless they are the decimal form of a long. */
  public Id setText(int column, byte[] utf8) {
    if (setDecimal(column, utf8)) {
      return this;
    }
    long hash = 0xCBF29CE484222325L; // FNV-1a
    for (byte each : utf8) {
      hash = (hash ^ (each & 0xFF)) * 0x100000001B3L;
    }
    text = utf8;
    from = 0;
    to = utf8.length;
    return set(column, TEXT, hash);
  }

  /** Accepts only what {@code Long.toString} writes, so "007" and "-0" remain text. */
  private boolean setDecimal(int column, byte[] digits) {
    int first = digits.length > 0 && digits[0] == '-' ? 1 : 0;
    int length = digits.length - first;
    if (length == 0 || length > MAX_DIGITS || (digits[first] == '0' && digits.length > 1)) {
      return false;
    }
    long unsigned = 0;
    for (int k = first; k < digits.length; k++) {
      if (digits[k] < '0' || digits[k] > '9') {
        return false;
      }
      unsigned = 10 * unsigned + (digits[k] - '0');
    }
    long integer = first == 1 ? -unsigned : unsigned;
    setInteger(column, integer);
    return (integer < 0) == (first == 1);
  }

  private Id set(int column, int kind, long number) {
    tag = column << 2 | kind;
    value = number;
    return this;
  }

  public int column() {
    return tag >>> 2;
  }

  public boolean isShared() {
    return (tag & 3) == SHARED;
  }

  boolean isText() {
    return (tag & 3) == TEXT;
  }

  /** Returns the ID as UTF-8 text; null for a null and for a shared key. */
  public byte @Nullable [] toText() {
    return switch (tag & 3) {
      case INTEGER -> Long.toString(value).getBytes(StandardCharsets.US_ASCII);
      case TEXT -> Arrays.copyOfRange(text, from, to);
      default -> null;
    };
  }

  /** Returns a hash that is the same in every process. */
  public long hash() {
    return hash(tag, value);
  }

  static long hash(int tag, long value) {
    return IndexPermutation.mix(value + tag * 0x9E3779B97F4A7C15L);
  }

  int compareTo(Id other) {
    int order = tag != other.tag ? tag - other.tag : Long.compare(value, other.value);
    return order != 0 || !isText()
        ? order
        : Arrays.compare(text, from, to, other.text, other.from, other.to);
  }
}
