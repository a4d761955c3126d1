package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.core.data.TokenRows;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;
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
  private static final int MAX_BYTES = 1 << 19;

  final PackedWords words;
  private final int[] tokens;
  private final int[] ends;

  /** Reads the next rows, each with one array of strings. Skips null arrays and null strings. */
  TokenChunk(Iterator<InternalRow> rows) {
    Map<UTF8String, Integer> numbers = new HashMap<>();
    List<String> found = new ArrayList<>();
    IntStream.Builder all = IntStream.builder();
    IntStream.Builder boundaries = IntStream.builder();
    long numBytes = 0;
    for (int length = 0, previous = 0; numBytes < MAX_BYTES && rows.hasNext(); previous = length) {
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
            numBytes += Integer.BYTES + word.numBytes();
          }
          all.add(number);
          numBytes += Integer.BYTES;
          length++;
        }
      }
      if (length > previous) {
        boundaries.add(length);
      }
    }
    words = new PackedWords(found);
    tokens = all.build().toArray();
    ends = boundaries.build().toArray();
  }

  /** Returns the tokens of each of the {@link #words}. */
  int[] counts() {
    int[] counts = new int[words.size()];
    for (int token : tokens) {
      counts[token]++;
    }
    return counts;
  }

  /**
   * Drops unknown words and then cuts long sentences, as MLlib does. Single words have no pair.
   *
   * <p>A row's label identifies it whatever the order of its sentence's words, which changes when
   * Spark recomputes a {@code collect_list}.
   */
  ExampleBlock encode(Map<String, Integer> vocabulary, int maxLength) {
    int[] numbers = new int[words.size()];
    Arrays.setAll(numbers, k -> vocabulary.getOrDefault(words.get(k), -1));
    DoubleStream.Builder keys = DoubleStream.builder();
    int[] known = new int[tokens.length];
    IntStream.Builder offsets = IntStream.builder().add(0);
    int length = 0;
    int start = 0;
    int at = 0;
    for (int end : ends) {
      long key = sumOfHashes(numbers, at, end);
      for (; at < end; at++) {
        if (numbers[tokens[at]] >= 0) {
          known[length++] = numbers[tokens[at]];
        }
        if (at == end - 1 || length - start == maxLength) {
          if (length - start >= 2) {
            offsets.add(length);
            keys.add((double) (IndexPermutation.mix(key++) >>> 11));
            start = length;
          }
          length = start;
        }
      }
    }
    return TokenRows.of(known, offsets.build().toArray()).withLabels(keys.build().toArray());
  }

  private long sumOfHashes(int[] numbers, int from, int to) {
    long sum = 0;
    for (int at = from; at < to; at++) {
      sum += IndexPermutation.mix(numbers[tokens[at]] + 2L);
    }
    return sum;
  }
}
