package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.TokenRows;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.apache.spark.unsafe.types.UTF8String;

/**
 * Consecutive sentences with a dictionary of their own, so that the input is read only once, before
 * the vocabulary is known. Not a record, because Kryo cannot read those.
 */
final class TokenChunk implements Serializable {
  private static final long serialVersionUID = 1L;

  /**
   * A chunk ends with the sentence that exceeds this. It must be small, because Java serialization
   * keeps up to 100 objects alive while Spark spills them.
   */
  private static final int MAX_TOKENS = 1 << 17;

  final String[] words;
  private final int[] tokens;
  private final int[] ends;

  /** Reads the next rows, each with one array of strings. Skips null arrays and null strings. */
  TokenChunk(Iterator<InternalRow> rows) {
    Map<UTF8String, Integer> numbers = new HashMap<>();
    List<String> found = new ArrayList<>();
    IntStream.Builder all = IntStream.builder();
    IntStream.Builder boundaries = IntStream.builder();
    for (int length = 0, previous = 0; length < MAX_TOKENS && rows.hasNext(); previous = length) {
      InternalRow row = rows.next();
      ArrayData sentence = row.isNullAt(0) ? null : row.getArray(0);
      for (int k = 0; sentence != null && k < sentence.numElements(); k++) {
        if (!sentence.isNullAt(k)) {
          UTF8String word = sentence.getUTF8String(k);
          Integer number = numbers.get(word);
          if (number == null) {
            number = found.size();
            numbers.put(word.copy(), number); // Spark reuses the row's memory.
            found.add(word.toString());
          }
          all.add(number);
          length++;
        }
      }
      if (length > previous) {
        boundaries.add(length);
      }
    }
    words = found.toArray(String[]::new);
    tokens = all.build().toArray();
    ends = boundaries.build().toArray();
  }

  /** Returns the tokens of each of the {@link #words}. */
  int[] counts() {
    int[] counts = new int[words.length];
    for (int token : tokens) {
      counts[token]++;
    }
    return counts;
  }

  /** Drops unknown words and then cuts long sentences, as MLlib does. Single words have no pair. */
  ExampleBlock encode(Map<String, Integer> vocabulary, int maxLength) {
    int[] numbers = Arrays.stream(words).mapToInt(w -> vocabulary.getOrDefault(w, -1)).toArray();
    int[] known = new int[tokens.length];
    IntStream.Builder offsets = IntStream.builder().add(0);
    int length = 0;
    int start = 0;
    int at = 0;
    for (int end : ends) {
      for (; at < end; at++) {
        if (numbers[tokens[at]] >= 0) {
          known[length++] = numbers[tokens[at]];
        }
        if (at == end - 1 || length - start == maxLength) {
          if (length - start >= 2) {
            offsets.add(length);
            start = length;
          }
          length = start;
        }
      }
    }
    return TokenRows.of(known, offsets.build().toArray());
  }
}
