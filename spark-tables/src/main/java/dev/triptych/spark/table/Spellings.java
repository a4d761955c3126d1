package dev.triptych.spark.table;

import java.text.Normalizer;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.lang3.StringUtils;

/** Which spellings of a number or a word are one category, class or ID. */
enum Spellings {
  /** 7, 7.0 and 007 are equal, and so are 1.1 and 1.10, as in a numeric column. */
  BY_VALUE("^(-?)0*(\\d+)(?:\\.0*|(\\.\\d*[1-9])0*)?$"),
  /** Only whole numbers are merged. */
  KEEP_FRACTIONS("^(-?)0*(\\d+)()(?:\\.0*)?$"),
  /** Only 7 and 7.0 are merged. */
  KEEP_ZEROS("^(-?)(\\d+)()\\.0*$");

  static final Pattern LEADING_ZERO = Pattern.compile("-?0\\d+");
  private static final String REPLACEMENT = "$1$2$3";

  /** A capital inside a word that starts no new one, as in aB3x but not in McDonald. */
  private static final Pattern INNER_CAPITAL = Pattern.compile("\\p{Ll}\\p{Lu}(?!\\p{Ll}{2})");

  private static final Pattern OTHER_WIDTH = Pattern.compile("[\\x{ff01}-\\x{ff9f}]+");
  private static final int MIN_LETTERS_OF_WORD = 3;

  private final Pattern padded;

  Spellings(String regex) {
    padded = Pattern.compile(regex);
  }

  String sql(String text) {
    return CleaningSql.replace(text, padded.pattern(), REPLACEMENT);
  }

  String apply(String value) {
    return padded.matcher(value).replaceAll(REPLACEMENT);
  }

  /** Returns the rule that has produced these categories. */
  static Spellings of(List<String> categories) {
    if (categories.stream().anyMatch(LEADING_ZERO.asMatchPredicate())) {
      return KEEP_ZEROS;
    }
    return categories.stream()
            .anyMatch(each -> each.contains(".") && !BY_VALUE.apply(each).equals(each))
        ? KEEP_FRACTIONS
        : BY_VALUE;
  }

  /**
   * Returns a regular expression for the Spark types that lose a spelling which this rule keeps.
   */
  String lossyTypes() {
    return this == KEEP_ZEROS ? "^(double|float|decimal|[a-z]*int).*" : "^(double|float|decimal).*";
  }

  /**
   * Returns the sorted categories of values as they were written. Numbers keep their spelling only
   * if it distinguishes any, because the column can then no longer be served as numbers.
   */
  static List<String> categories(Collection<String> values) {
    return Stream.of(BY_VALUE, KEEP_FRACTIONS, KEEP_ZEROS)
        .map(rule -> values.stream().map(rule::apply).distinct().sorted().toList())
        .reduce((merged, finer) -> finer.size() > merged.size() ? finer : merged)
        .orElseThrow();
  }

  /** Returns a value in Unicode's composed form, and optionally in lower case. */
  static String folded(String value, boolean ignoresCase) {
    return Normalizer.normalize(ignoresCase ? lowerCase(value) : value, Normalizer.Form.NFC);
  }

  /** Maps the other forms of these values to their {@link #folded} one. */
  static Map<String, String> aliases(Collection<String> values, boolean ignoresCase) {
    Map<String, String> aliases = new TreeMap<>();
    for (String value : values) {
      Stream.of(value, ignoresCase ? value.toUpperCase(Locale.ROOT) : value)
          .flatMap(each -> Stream.of(each, Normalizer.normalize(each, Normalizer.Form.NFD)))
          .map(form -> ignoresCase ? lowerCase(form) : form)
          .forEach(form -> aliases.put(form, folded(value, ignoresCase)));
    }
    values.forEach(value -> aliases.remove(folded(value, ignoresCase)));
    return aliases;
  }

  /**
   * Maps values with full-width letters or half-width katakana to their usual form, if that occurs
   * too.
   */
  static Map<String, String> usualWidths(Collection<String> values, boolean ignoresCase) {
    Set<String> all =
        values.stream().map(value -> folded(value, ignoresCase)).collect(Collectors.toSet());
    Map<String, String> usual = new TreeMap<>();
    for (String value : values) {
      String form = folded(withUsualWidth(value), ignoresCase);
      if (OTHER_WIDTH.matcher(value).find() && all.contains(form)) {
        usual.put(ignoresCase ? lowerCase(value) : value, form);
      }
    }
    return usual;
  }

  private static String withUsualWidth(String value) {
    return OTHER_WIDTH
        .matcher(value)
        .replaceAll(
            run ->
                Matcher.quoteReplacement(Normalizer.normalize(run.group(), Normalizer.Form.NFKC)));
  }

  /**
   * Returns two values that differ only in their Unicode form, or as words in letter case, or none.
   */
  static List<String> lookAlikes(Collection<String> values) {
    Map<String, String> seen = new HashMap<>();
    for (String value : values) {
      String usual = withUsualWidth(value);
      String other =
          seen.putIfAbsent(
              folded(usual, isWord(usual) && !StringUtils.containsAny(usual, "0123456789")), value);
      if (other != null) {
        return List.of(other, value);
      }
    }
    return List.of();
  }

  /** Has only one sigma, because Java and Spark disagree on where a word ends. */
  static String lowerCase(String value) {
    return value.toLowerCase(Locale.ROOT).replace('ς', 'σ');
  }

  /**
   * Returns whether letter case is only a style in these distinct values, as in High and high. It
   * has a meaning in generated IDs, and where it mostly separates symbols such as Aa and aa.
   */
  static boolean ignoresCase(Collection<String> values) {
    Map<Boolean, Long> numVarying =
        values.stream()
            .map(value -> folded(value, false))
            .distinct()
            .collect(Collectors.groupingBy(value -> folded(value, true)))
            .values()
            .stream()
            .filter(group -> group.size() > 1)
            .collect(
                Collectors.partitioningBy(
                    group -> group.stream().allMatch(Spellings::isWord), Collectors.counting()));
    return numVarying.getOrDefault(true, 0L) >= numVarying.getOrDefault(false, 0L)
        && 5 * values.stream().filter(INNER_CAPITAL.asPredicate()).count() <= values.size();
  }

  private static boolean isWord(String value) {
    return folded(value, true).chars().filter(Character::isLetter).distinct().count()
            >= MIN_LETTERS_OF_WORD
        && !INNER_CAPITAL.matcher(value).find();
  }
}
