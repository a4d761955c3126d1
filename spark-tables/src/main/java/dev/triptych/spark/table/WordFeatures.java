package dev.triptych.spark.table;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.feature.ElementwiseProduct;
import org.apache.spark.ml.feature.HashingTF;
import org.apache.spark.ml.feature.IDF;
import org.apache.spark.ml.feature.IDFModel;
import org.apache.spark.ml.feature.Normalizer;
import org.apache.spark.ml.feature.RegexTokenizer;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;

/** Turns free text into hashed TF-IDF vectors of equal length. */
final class WordFeatures {
  /** Scripts without spaces between words. Their characters and pairs of them count as words. */
  private static final Set<Character.UnicodeScript> UNSPACED =
      EnumSet.of(
          Character.UnicodeScript.HAN,
          Character.UnicodeScript.HIRAGANA,
          Character.UnicodeScript.KATAKANA,
          Character.UnicodeScript.THAI,
          Character.UnicodeScript.LAO,
          Character.UnicodeScript.KHMER,
          Character.UnicodeScript.MYANMAR);

  private static final String WORD = "[\\p{L}\\p{M}\\p{N}]+|[\\p{So}\\p{Sc}]";
  private static final int MIN_FEATURES = 1 << 12;
  private static final int MAX_FEATURES = 1 << 18;
  private static final int FEATURES_PER_WORD = 16;

  /**
   * Words overfit a small table. Below this many rows their features shrink, so that the default
   * penalty of 1e-4 acts on them like one of 1 / rows.
   */
  private static final double ROWS_OF_FULL_LENGTH = 10_000;

  private WordFeatures() {}

  /** Estimates the words of a trimmed cell. Identifiers and URLs count as one. */
  static int count(String text) {
    int spaces = 0;
    int unspaced = 0;
    for (int i = 1; i < text.length(); i++) {
      char next = text.charAt(i);
      if (next <= ' ') {
        spaces += text.charAt(i - 1) > ' ' ? 1 : 0;
      } else if (next > 0x7ff && UNSPACED.contains(Character.UnicodeScript.of(next))) {
        unspaced++;
      }
    }
    return 1 + spaces + unspaced / 2;
  }

  /** Returns true if most values share a word with others, unlike "Order 1" and "Order 2". */
  static boolean recurIn(Set<String> values) {
    List<List<String>> phrases =
        values.stream()
            .map(
                value ->
                    Arrays.stream(value.split("\\s+"))
                        .filter(word -> word.chars().anyMatch(Character::isLetter))
                        .distinct()
                        .toList())
            .toList();
    Map<String, Long> counts =
        phrases.stream()
            .flatMap(List::stream)
            .collect(Collectors.groupingBy(word -> word, Collectors.counting()));
    counts.values().removeIf(count -> count == 1 || 2 * count > values.size());
    return 2
            * phrases.stream()
                .filter(words -> words.size() > 1 && words.stream().anyMatch(counts::containsKey))
                .count()
        > values.size();
  }

  /** Returns SQL that prepares lower-case text, which may be null, for the tokenizer. */
  static String sql(String text) {
    String unspaced =
        UNSPACED.stream()
            .map(script -> "\\p{Is" + script + "}")
            .collect(Collectors.joining("", "[", "]"));
    return "regexp_replace(coalesce(%s, ''), %s, %s)"
        .formatted(
            text,
            CleaningSql.literal("(" + unspaced + ")(?=(" + unspaced + "?))"),
            CleaningSql.literal(" $1 $1$2 "));
  }

  /**
   * Counts the words of the training rows. Runs a Spark job.
   *
   * @param size the number of features; null derives it from the number of words
   */
  static Words fit(Dataset<Row> rows, Column text, @Nullable Integer size) {
    List<String> columns = columns("text");
    Dataset<Row> counts = rows.select(text.as("text"));
    for (Transformer stage : counting("text", Objects.requireNonNullElse(size, MAX_FEATURES))) {
      counts = stage.transform(counts);
    }
    IDFModel model = new IDF().setInputCol(columns.get(1)).setOutputCol(columns.get(2)).fit(counts);
    long[] found = model.docFreq();
    long numWords = Arrays.stream(found).filter(count -> count > 0).count();
    long roomy = Long.highestOneBit(FEATURES_PER_WORD * numWords);
    long[] frequencies =
        new long[size != null ? size : (int) Math.max(MIN_FEATURES, Math.min(MAX_FEATURES, roomy))];
    // Both sizes are equal or powers of two, so a word's index is the remainder of its first one.
    for (int j = 0; j < found.length; j++) {
      frequencies[j % frequencies.length] += found[j];
    }
    double numRows = (double) model.numDocs();
    List<Double> idf =
        Arrays.stream(frequencies)
            .mapToDouble(
                count -> count == 0 ? 0 : 1 + Math.max(0, Math.log((numRows + 1) / (count + 1.0))))
            .mapToObj(weight -> Math.rint(1e4 * weight) / 1e4)
            .toList();
    return new Words(idf, Math.min(1, Math.sqrt(numRows / ROWS_OF_FULL_LENGTH)));
  }

  /** Returns the columns that the stages add, the features last. */
  static List<String> columns(String input) {
    return List.of(
        input + "_words",
        input + "_counts",
        input + "_weighted",
        input + "_normalized",
        input + "_tfidf");
  }

  static List<Transformer> stages(String input, Words words) {
    List<String> columns = columns(input);
    List<Transformer> stages = new ArrayList<>(counting(input, words.idf().size()));
    stages.add(product(words, idf -> idf).setInputCol(columns.get(1)).setOutputCol(columns.get(2)));
    stages.add(new Normalizer().setInputCol(columns.get(2)).setOutputCol(columns.get(3)));
    stages.add(
        product(words, idf -> idf > 0 ? words.length() : 0)
            .setInputCol(columns.get(3))
            .setOutputCol(columns.get(4)));
    return stages;
  }

  private static ElementwiseProduct product(Words words, ToDoubleFunction<Double> factor) {
    return new ElementwiseProduct()
        .setScalingVec(
            Vectors.dense(words.idf().stream().mapToDouble(factor).toArray()).compressed());
  }

  private static List<Transformer> counting(String input, int size) {
    List<String> columns = columns(input);
    // The tokenizer's own conversion to lower case depends on the JVM's locale.
    return List.of(
        new RegexTokenizer()
            .setGaps(false)
            .setPattern(WORD)
            .setToLowercase(false)
            .setInputCol(input)
            .setOutputCol(columns.get(0)),
        new HashingTF()
            .setNumFeatures(size)
            .setInputCol(columns.get(0))
            .setOutputCol(columns.get(1)));
  }
}
