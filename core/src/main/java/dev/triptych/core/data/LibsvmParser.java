package dev.triptych.core.data;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * LIBSVM text: {@code label index:value index:value …}, indices in any order, an optional {@code
 * qid:N} after the label, {@code #} starts a comment, blank lines are skipped. Fields are counted
 * from 1, the label being field 1. Allocates nothing for a sorted line. Not thread-safe.
 */
public final class LibsvmParser {
  /** The largest absolute value of a feature: sums of larger squares are not finite. */
  public static final double MAX_VALUE = 1e100;

  /** The largest index, so that an array can hold all weights and an intercept. */
  private static final int MAX_INDEX = Integer.MAX_VALUE - 16;

  private static final byte[] QUERY_ID = "qid:".getBytes(StandardCharsets.US_ASCII);

  private final LabelRule.Reader labels;
  private final int maxIndex;
  private final boolean ignoreAbove;
  private final int indexBase;
  private int numFeatures;
  private int[] indices = new int[64];
  private double[] values = new double[64];

  /**
   * @param numFeatures d; null when the file decides
   * @param ignoreAbove whether features above d are left out instead of refused: those of a test
   *     set that were never seen in training have weight zero
   * @param indexBase index of the first feature, 0 or 1
   */
  public LibsvmParser(
      LabelRule rule, @Nullable Integer numFeatures, boolean ignoreAbove, int indexBase) {
    this.indexBase = indexBase;
    this.labels = new LabelRule.Reader(rule);
    this.maxIndex = numFeatures == null ? MAX_INDEX : numFeatures;
    this.ignoreAbove = ignoreAbove;
  }

  /** Features named so far, stored or zero: the largest 1-based index. */
  public int numFeatures() {
    return numFeatures;
  }

  /** The labels read so far. */
  public LabelRule.Reader labels() {
    return labels;
  }

  /**
   * Adds the row of one line; values of zero are not stored.
   *
   * @param text {@code text[0..length)} is the line in ASCII or UTF-8, without its line end
   * @return false when the line holds no row (blank, comment)
   * @throws InvalidInputException one line that names the field and says what was expected; the
   *     caller puts file and line in front. Nothing was added then.
   */
  public boolean addLine(byte[] text, int length, BlockBuilder rows) {
    int p = skipBlanks(text, 0, length);
    if (atEnd(text, p, length)) {
      return false;
    }
    int end = tokenEnd(text, p, length);
    double raw = Decimals.parse(text, p, end);
    double label = labels.read(raw);
    if (Double.isNaN(label)) {
      throw refuse(1, labels.expected(raw), text, p, end);
    }
    int field = 1;
    boolean isSorted = true;
    int numEntries = 0;
    p = skipBlanks(text, end, length);
    while (!atEnd(text, p, length)) {
      field++;
      end = tokenEnd(text, p, length);
      if (field == 2
          && Arrays.equals(
              text, p, Math.min(end, p + QUERY_ID.length), QUERY_ID, 0, QUERY_ID.length)) {
        p = skipBlanks(text, end, length);
        continue;
      }
      int colon = p;
      long index = 0;
      while (colon < end && text[colon] >= '0' && text[colon] <= '9') {
        index = Math.min(index * 10 + (text[colon] - '0'), Integer.MAX_VALUE + 1L);
        colon++;
      }
      if (colon == p || colon == end || text[colon] != ':') {
        throw refuse(field, "expected index:value", text, p, end);
      }
      double value = Decimals.parse(text, colon + 1, end);
      if (!(Math.abs(value) <= MAX_VALUE)) {
        throw refuse(
            field, expected(value, "expected index:value with a finite value"), text, p, end);
      }
      long feature = index - indexBase;
      if (feature < 0) {
        throw refuse(
            field,
            "expected an index of at least 1 (train with %s 0 if the data is zero-based)"
                .formatted(Setting.INDEX_BASE),
            text,
            p,
            end);
      }
      if (feature >= maxIndex && !(ignoreAbove && index <= Integer.MAX_VALUE)) {
        throw refuse(
            field,
            "expected an index of at most " + (ignoreAbove ? MAX_INDEX : maxIndex - 1 + indexBase),
            text,
            p,
            end);
      }
      if (feature < maxIndex) {
        isSorted &= numEntries == 0 || feature > indices[numEntries - 1];
        if (numEntries == indices.length) {
          indices = Arrays.copyOf(indices, numEntries * 2);
          values = Arrays.copyOf(values, numEntries * 2);
        }
        indices[numEntries] = (int) feature;
        values[numEntries] = value;
        numEntries++;
      }
      p = skipBlanks(text, end, length);
    }
    if (!isSorted) {
      sort(numEntries);
    }
    int numStored = 0;
    for (int k = 0; k < numEntries; k++) {
      numFeatures = Math.max(numFeatures, indices[k] + 1);
      if (values[k] != 0) {
        indices[numStored] = indices[k];
        values[numStored++] = values[k];
      }
    }
    rows.addSparse(label, indices, values, numStored);
    return true;
  }

  /** Sorts the entries of a line by index, and rejects a repeated index. */
  private void sort(int numEntries) {
    long[] order = new long[numEntries];
    Arrays.setAll(order, k -> ((long) indices[k] << 32) | k);
    Arrays.sort(order);
    double[] unsorted = Arrays.copyOf(values, numEntries);
    for (int k = 0; k < numEntries; k++) {
      indices[k] = (int) (order[k] >> 32);
      values[k] = unsorted[(int) order[k]];
      if (k > 0 && indices[k] == indices[k - 1]) {
        throw new InvalidInputException(
            "expected each index once, got " + (indices[k] + indexBase) + " twice");
      }
    }
  }

  /** What to expect instead of a value that is not finite, or above {@link #MAX_VALUE}. */
  public static String expected(double value, String finite) {
    return Double.isFinite(value) ? "expected a value of at most " + MAX_VALUE : finite;
  }

  private static InvalidInputException refuse(
      int field, String expected, byte[] text, int from, int to) {
    String got = new String(text, from, to - from, StandardCharsets.UTF_8);
    return InvalidInputException.at("field " + field, expected, got);
  }

  private static boolean isBlank(byte c) {
    return c == ' ' || c == '\t' || c == '\r' || c == '\n' || c == '\f';
  }

  private static boolean atEnd(byte[] text, int p, int length) {
    return p == length || text[p] == '#';
  }

  private static int skipBlanks(byte[] text, int from, int length) {
    int p = from;
    while (p < length && isBlank(text[p])) {
      p++;
    }
    return p;
  }

  private static int tokenEnd(byte[] text, int from, int length) {
    int p = from;
    while (p < length && !isBlank(text[p]) && text[p] != '#') {
      p++;
    }
    return p;
  }
}
