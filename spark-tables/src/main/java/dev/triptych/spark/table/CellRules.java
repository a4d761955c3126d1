package dev.triptych.spark.table;

import java.text.Normalizer;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What training has learned about reading the cells of one column.
 *
 * @param ignoresCase whether categories are read in lower case
 * @param aliases the category of other spellings, because Spark SQL cannot normalize Unicode
 * @param markers numbers that stand for a gap
 * @param readsRanges whether 190 - 200 is read as its midpoint
 */
public record CellRules(
    boolean ignoresCase, Map<String, String> aliases, List<Double> markers, boolean readsRanges) {
  /** Takes the cells as they are. */
  public static final CellRules NONE = new CellRules(false, Map.of(), List.of(), false);

  public CellRules {
    aliases = Collections.unmodifiableMap(new TreeMap<>(aliases));
    markers = List.copyOf(markers);
  }

  static CellRules ofNumbers(List<Double> markers, boolean readsRanges) {
    return new CellRules(false, Map.of(), markers, readsRanges);
  }

  /** Returns rules that map each form of these values to its {@link Spellings#folded} one. */
  static CellRules ofCategories(Collection<String> values, boolean ignoresCase) {
    Map<String, String> aliases = new TreeMap<>();
    for (String value : values) {
      Stream.of(value, ignoresCase ? value.toUpperCase(Locale.ROOT) : value)
          .flatMap(each -> Stream.of(each, Normalizer.normalize(each, Normalizer.Form.NFD)))
          .map(form -> ignoresCase ? Spellings.lowerCase(form) : form)
          .forEach(form -> aliases.put(form, Spellings.folded(value, ignoresCase)));
    }
    values.forEach(value -> aliases.remove(Spellings.folded(value, ignoresCase)));
    return new CellRules(ignoresCase, aliases, List.of(), false);
  }

  /** Returns SQL for the category of non-null text, as {@link CategoryReader} reads it. */
  String categorySql(String text) {
    String cased =
        ignoresCase
            ? "replace(%s, %s, %s)"
                .formatted(
                    CleaningSql.lowerCaseInAnyLocale(text),
                    CleaningSql.literal("ς"),
                    CleaningSql.literal("σ"))
            : text;
    String pairs =
        aliases.entrySet().stream()
            .flatMap(alias -> Stream.of(alias.getKey(), alias.getValue()))
            .map(CleaningSql::literal)
            .collect(Collectors.joining(", "));
    return aliases.isEmpty()
        ? cased
        : "transform(array(%s), t -> coalesce(try_element_at(map(%s), t), t))[0]"
            .formatted(cased, pairs);
  }
}
