package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.family.ratings.FeedbackPlan;
import dev.triptych.spark.read.FileFormat;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.table.TableProfile.Shape;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The roles that follow from the options and the column names, before any cell is read.
 *
 * @param weight -1 if there is none, as for the exposure and the label of a ratings table
 * @param dropped the reason, by column
 * @param ids user and item of a ratings table; otherwise empty
 */
record ColumnRoles(
    int label,
    int weight,
    int exposure,
    Map<Integer, String> dropped,
    Set<Integer> categorical,
    Set<Integer> text,
    Set<Integer> times,
    List<Integer> ids) {
  static final String UNUSED = "not used by mf";

  private static final Pattern INDEX = Pattern.compile("__index_level_\\d+__|Unnamed: 0(\\.\\d+)*");
  private static final Set<String> FIRST_COLUMN_INDEX =
      Set.of("_c0", "rownames", "row.names", "...1");

  static ColumnRoles of(RawTable table, ColumnOptions options, boolean isRatings) {
    Map<Integer, String> dropped = new TreeMap<>();
    Set<Integer> categorical =
        options.categorical().stream()
            .map(name -> find(table, name, "--categorical-columns"))
            .collect(Collectors.toSet());
    Set<Integer> text =
        options.text().stream()
            .map(name -> find(table, name, "--text-columns"))
            .collect(Collectors.toSet());
    require(
        Collections.disjoint(categorical, text),
        "%s: expected different columns for --categorical-columns and --text-columns",
        table.name());
    Set<Integer> times =
        options.times().stream()
            .map(name -> find(table, name, "--unix-time-columns"))
            .collect(Collectors.toSet());
    require(
        Collections.disjoint(times, categorical) && Collections.disjoint(times, text),
        "%s: expected columns for --unix-time-columns that are not listed as categories or text",
        table.name());
    Set<Integer> named =
        options.expectedNames().stream().map(table::indexOf).collect(Collectors.toSet());
    for (int c = 0; c < table.width(); c++) {
      if (isIndex(table, c) && !named.contains(c)) {
        dropped.put(c, "row index");
      }
    }
    options
        .ignored()
        .forEach(name -> dropped.put(find(table, name, "--ignore-columns"), "ignored"));
    int label = label(table, options, isRatings, dropped);
    int weight = options.weight() == null ? -1 : find(table, options.weight(), "--weight-column");
    require(
        (label < 0 || label != weight)
            && !dropped.containsKey(label)
            && !dropped.containsKey(weight),
        "%s: expected different columns for the label, --weight-column and --ignore-columns",
        table.name());
    int exposure =
        options.exposure() == null ? -1 : find(table, options.exposure(), "--exposure-column");
    require(
        exposure < 0 || (exposure != label && exposure != weight && !dropped.containsKey(exposure)),
        "%s: expected a column for --exposure-column that is not the label, the weight or ignored",
        table.name());
    ColumnRoles roles =
        new ColumnRoles(label, weight, exposure, dropped, categorical, text, times, List.of());
    List<Integer> others = roles.features(table);
    require(
        !others.isEmpty(),
        "%s: expected feature columns, got the label only%s",
        table.name(),
        table.width() == 1 && table.format() == FileFormat.CSV ? "; set --separator" : "");
    if (isRatings) {
      List<Integer> ids = IdColumns.of(table, options, others);
      others.stream().filter(c -> !ids.contains(c)).forEach(c -> dropped.put(c, UNUSED));
      return new ColumnRoles(label, weight, exposure, dropped, categorical, text, times, ids);
    }
    int assembled = featuresColumn(table);
    if (others.contains(assembled)) {
      others.stream()
          .filter(
              c ->
                  c != assembled
                      && !categorical.contains(c)
                      && !text.contains(c)
                      && !times.contains(c))
          .forEach(c -> dropped.put(c, "the table has a features column"));
    }
    return roles;
  }

  /** Returns the index of the array or vector column called {@code features}, or -1. */
  static int featuresColumn(RawTable table) {
    int c = table.names().indexOf(InputSchema.FEATURES);
    return c >= 0 && Shape.of(table.type(c)).isMultivalued() ? c : -1;
  }

  /** Returns the candidates for features. */
  List<Integer> features(RawTable table) {
    return IntStream.range(0, table.width())
        .filter(c -> c != label && c != weight && c != exposure && !dropped.containsKey(c))
        .boxed()
        .toList();
  }

  /** Recognizes the row index that pandas and R write. */
  static boolean isIndex(RawTable table, int c) {
    String name = table.names().get(c);
    // Spark's default names _c0, _c1, ... are ordinary columns.
    return INDEX.matcher(name).matches()
        || (c == 0
            && table.hasHeader()
            && FIRST_COLUMN_INDEX.contains(name)
            && table.indexOf("_c1") < 0);
  }

  private static int label(
      RawTable table, ColumnOptions options, boolean isRatings, Map<Integer, String> dropped) {
    String requested = options.label();
    if (requested != null) {
      return find(table, requested, "--label-column");
    }
    if (!isRatings) {
      return table.hasHeader() || table.indexOf("label") >= 0 || dropped.containsKey(0)
          ? find(table, "label", "--label-column")
          : 0;
    }
    Set<Integer> taken =
        options.otherColumns().stream().map(table::indexOf).collect(Collectors.toSet());
    return Stream.<Predicate<String>>of(
            "rating"::equalsIgnoreCase,
            FeedbackPlan::namesRatings,
            FeedbackPlan::namesCounts,
            name -> !table.hasHeader() && name.equals("_c2") && table.width() - dropped.size() > 2)
        .flatMapToInt(
            rule -> IntStream.range(0, table.width()).filter(c -> rule.test(table.names().get(c))))
        .filter(c -> !taken.contains(c))
        .findFirst()
        .orElse(-1);
  }

  static int find(RawTable table, String name, String option) {
    int c = table.indexOf(name);
    require(
        c >= 0,
        "%s: expected a column \"%s\", got %s; name one of them with %s",
        table.name(),
        name,
        table.shownNames(),
        option);
    return c;
  }
}
