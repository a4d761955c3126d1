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

/**
 * Turns free text into hashed TF-IDF vectors of equal length.
 *
 * @param idf by feature, its inverse document frequency plus 1; 0 if no training row has it, so
 *     that unknown words have no effect
 * @param length the Euclidean norm of each row's features
 */
record WordFeatures(List<Double> idf, double length) {
  /** Of a column that holds no free text. */
  static final WordFeatures NONE = new WordFeatures(List.of(), 0);

  /** Of the columns that the stages add, the features last. */
  static final List<String> SUFFIXES =
      List.of("_words", "_counts", "_weighted", "_normalized", "_tfidf");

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
    long numSharing =
        phrases.stream()
            .filter(words -> words.size() > 1 && words.stream().anyMatch(counts::containsKey))
            .count();
    return 2 * numSharing > values.size();
  }

  /** Returns SQL that reads a column as non-null text for the tokenizer. */
  static String sql(String column) {
    String unspaced =
        UNSPACED.stream()
            .map(script -> "\\p{Is" + script + "}")
            .collect(Collectors.joining("", "[", "]"));
    String text = "coalesce(" + CleaningSql.lowerCaseInAnyLocale(column) + ", '')";
    return CleaningSql.replace(text, "(" + unspaced + ")(?=(" + unspaced + "?))", " $1 $1$2 ");
  }

  /**
   * Counts the words of the training rows. Runs a Spark job.
   *
   * @param size the number of features; null derives it from the number of words
   */
  static WordFeatures fit(Dataset<Row> rows, Column text, @Nullable Integer size) {
    List<Transformer> counting = counting("text", Objects.requireNonNullElse(size, MAX_FEATURES));
    Dataset<Row> counts = EncodingStages.apply(counting, rows.select(text.as("text")));
    IDFModel model = new IDF().setInputCol(column("text", 1)).setOutputCol("idf").fit(counts);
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
    return new WordFeatures(idf, Math.min(1, Math.sqrt(numRows / ROWS_OF_FULL_LENGTH)));
  }

  List<Transformer> stages(String input) {
    List<Transformer> stages = new ArrayList<>(counting(input, idf.size()));
    stages.add(product(weight -> weight, input, 1));
    stages.add(new Normalizer().setInputCol(column(input, 2)).setOutputCol(column(input, 3)));
    stages.add(product(weight -> weight > 0 ? length : 0, input, 3));
    return stages;
  }

  private Transformer product(ToDoubleFunction<Double> factor, String input, int step) {
    return new ElementwiseProduct()
        .setScalingVec(Vectors.dense(idf.stream().mapToDouble(factor).toArray()).compressed())
        .setInputCol(column(input, step))
        .setOutputCol(column(input, step + 1));
  }

  private static List<Transformer> counting(String input, int size) {
    // The tokenizer's own conversion to lower case depends on the JVM's locale.
    RegexTokenizer words =
        new RegexTokenizer().setGaps(false).setPattern(WORD).setToLowercase(false);
    HashingTF counts = new HashingTF().setNumFeatures(size);
    return List.of(
        words.setInputCol(input).setOutputCol(column(input, 0)),
        counts.setInputCol(column(input, 0)).setOutputCol(column(input, 1)));
  }

  private static String column(String input, int step) {
    return input + SUFFIXES.get(step);
  }
}
