package dev.triptych.spark.data;

import dev.triptych.spark.cluster.Collect;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.HashPartitioner;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.storage.StorageLevel;
import scala.Tuple2;

/** Words with their counts. Not a record, because Kryo cannot read those. */
final class Vocabulary implements Serializable {
  private static final long serialVersionUID = 1L;

  /** Of the chunks' dictionaries. A task needs ten times as much to count their words. */
  private static final long BYTES_PER_PART = 1 << 21;

  private final PackedWords words;
  private final long[] counts;

  private Vocabulary(List<Map.Entry<String, Long>> entries) {
    words = new PackedWords(entries.stream().map(Map.Entry::getKey).toList());
    counts = entries.stream().mapToLong(Map.Entry::getValue).toArray();
  }

  /**
   * Finds the words that occur often enough, by descending count and then by name; three Spark
   * jobs.
   *
   * @param checkSize is told their number before the driver collects them
   */
  static Vocabulary of(JavaRDD<TokenChunk> chunks, int minCount, LongConsumer checkSize) {
    long numBytes = sum(chunks.map(chunk -> chunk.words.numBytes()));
    int numParts =
        Math.toIntExact(Math.max(chunks.getNumPartitions(), 1 + numBytes / BYTES_PER_PART));
    // A shuffle record for each word would take longer than reading the text.
    JavaRDD<Vocabulary> parts =
        chunks
            .flatMapToPair(chunk -> split(chunk, numParts))
            .partitionBy(new HashPartitioner(numParts))
            .values()
            .mapPartitions(pieces -> List.of(merge(pieces, minCount)).iterator())
            .persist(StorageLevel.DISK_ONLY());
    List<Map.Entry<String, Long>> all = new ArrayList<>();
    try {
      checkSize.accept(sum(parts.map(part -> (long) part.size())));
      Collect.forEach(parts, part -> all.addAll(part.entries().toList()));
    } finally {
      parts.unpersist(false);
    }
    all.sort(
        Map.Entry.<String, Long>comparingByValue(Comparator.reverseOrder())
            .thenComparing(Map.Entry.comparingByKey()));
    return new Vocabulary(all);
  }

  private static long sum(JavaRDD<Long> values) {
    return Collect.toList(values).stream().mapToLong(Long::longValue).sum();
  }

  private static Iterator<Tuple2<Integer, Vocabulary>> split(TokenChunk chunk, int numParts) {
    Map<Integer, List<Map.Entry<String, Long>>> parts = new HashMap<>();
    int[] counts = chunk.counts();
    for (int k = 0; k < counts.length; k++) {
      String word = chunk.words.get(k);
      parts
          .computeIfAbsent(Math.floorMod(word.hashCode(), numParts), p -> new ArrayList<>())
          .add(Map.entry(word, (long) counts[k]));
    }
    return parts.entrySet().stream()
        .map(part -> new Tuple2<>(part.getKey(), new Vocabulary(part.getValue())))
        .iterator();
  }

  private static Vocabulary merge(Iterator<Vocabulary> pieces, int minCount) {
    Map<String, Long> sums = new HashMap<>();
    pieces.forEachRemaining(
        piece -> piece.entries().forEach(e -> sums.merge(e.getKey(), e.getValue(), Long::sum)));
    return new Vocabulary(sums.entrySet().stream().filter(e -> e.getValue() >= minCount).toList());
  }

  private Stream<Map.Entry<String, Long>> entries() {
    return IntStream.range(0, size()).mapToObj(k -> Map.entry(words.get(k), counts[k]));
  }

  int size() {
    return words.size();
  }

  /** Returns a copy of the counts. */
  long[] counts() {
    return Arrays.copyOf(counts, counts.length);
  }

  /** Returns the position of each word. */
  Map<String, Integer> numbers() {
    Map<String, Integer> numbers = new HashMap<>();
    for (int k = 0; k < size(); k++) {
      numbers.put(words.get(k), k);
    }
    return numbers;
  }
}
