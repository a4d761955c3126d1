package dev.triptych.spark.table;

import dev.triptych.core.Setting;
import dev.triptych.core.data.LabelRule;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.Cells;
import dev.triptych.spark.read.InputNotes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.commons.lang3.StringUtils;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.jspecify.annotations.Nullable;

/** Checks and converts the label of a table. */
final class LabelColumn {
  private static final Comparator<Occurrences> BY_COUNT =
      Comparator.comparingLong((Occurrences seen) -> -seen.count)
          .thenComparing(Occurrences.BY_POSITION);

  final ProfiledColumn column;

  /** Empty if the labels are numbers. */
  final List<String> classes;

  /** Class indices or numbers; null where the label is missing. */
  final Column encoded;

  LabelColumn(ProfiledColumn column, List<String> classes, LabelKind kind) {
    requireValues(column);
    this.column = column;
    this.classes = classes;
    this.encoded = classes.isEmpty() ? numbers(column, kind) : indices(column, classes);
  }

  /** Returns how many distinct values the profile of such a label must keep. */
  static int maxValues(boolean hasClasses) {
    return hasClasses ? LabelRule.MAX_CLASSES : ColumnProfile.FEW_VALUES;
  }

  /**
   * Finds the classes of a training table.
   *
   * @param isAsWritten whether every word is a class, even NA
   */
  static List<String> classes(
      ProfiledColumn column,
      LabelKind kind,
      ColumnOptions options,
      boolean isAsWritten,
      InputNotes notes) {
    requireValues(column);

    ColumnProfile profile = column.profile();
    Map<String, Occurrences> values = new HashMap<>(profile.values.values());
    if (isAsWritten) {
      values.putAll(profile.gapWords.values());
    }
    long numFolded =
        values.keySet().stream().map(v -> Spellings.folded(v, true)).distinct().count();
    boolean ignoresCase =
        !isAsWritten
            && (Spellings.ignoresCase(values.keySet())
                || (kind == LabelKind.BINARY && numFolded == 2));
    if (!isAsWritten
        && (kind == LabelKind.CLASS || numFolded < 2)
        && !values.keySet().stream().allMatch(Cells::isNumber)) {
      // Among other words, NA may be North America.
      Occurrences word = profile.gapWords.byPosition().findFirst().orElse(new Occurrences());
      column.reject(
          word,
          "a clear class or missing value",
          "set %s %s if it is a class, or %s %s to leave out its rows",
          Setting.CATEGORICAL_COLUMNS,
          column.shownName(),
          Setting.MISSING_VALUES,
          word.text);
    }
    // A class has its most frequent spelling.
    Map<String, String> usual = new HashMap<>();
    Map<String, Occurrences> byKey = new HashMap<>();
    List<String> merged = new ArrayList<>();
    for (Occurrences seen : values.values().stream().sorted(BY_COUNT).toList()) {
      String name =
          usual.computeIfAbsent(Spellings.folded(seen.text, ignoresCase), unused -> seen.text);
      byKey.computeIfAbsent(ClassLabels.key(name), unused -> new Occurrences()).merge(seen);
      if (!name.equals(seen.text)) {
        merged.add(InputNotes.quoted(seen.text) + " as " + InputNotes.quoted(name));
      }
    }
    notes.add("Respelled", merged);
    List<Occurrences> byCount = byKey.values().stream().sorted(BY_COUNT).toList();
    if (kind == LabelKind.BINARY && byCount.size() > 2) {
      Occurrences first = byCount.get(0);
      Occurrences second = byCount.get(1);
      if (first.count + second.count
          >= Math.min(0.95 * profile.numPresent, profile.numPresent - 1.0)) {
        column.reject(
            byCount.get(2),
            "the label " + InputNotes.quoted(first.text) + " or " + InputNotes.quoted(second.text),
            "repair the cell, or use %s or %s softmax",
            Setting.MISSING_VALUES,
            Setting.PROBLEM);
      }
    }
    String place = column.table().raw().name() + ": column " + column.shownName();
    boolean keepsMinus =
        options.rules() != TableRules.CURRENT && byKey.keySet().equals(Set.of("+", "-"));
    return ClassLabels.of(
            place,
            usual.values(),
            kind,
            options.positiveClass() == null && keepsMinus ? "-" : options.positiveClass(),
            profile.numPresent,
            options.labelsAreIndices())
        .names();
  }

  private static Column numbers(ProfiledColumn column, LabelKind kind) {
    column.requireNumbers(
        false, "repair the cell, or check %s and %s", Setting.LABEL_COLUMN, Setting.PROBLEM);
    if (kind == LabelKind.COUNT) {
      String wayOut = "repair the cell, or use %s linear";
      column.reject(column.numbers().negative, "a label of at least 0", wayOut, Setting.PROBLEM);
    }
    return column.number();
  }

  private static Column indices(ProfiledColumn column, List<String> classes) {
    ClassLabels labels = new ClassLabels(classes);
    Stream<Occurrences> unknown =
        column.profile().values.byPosition().filter(seen -> labels.indexOf(seen.text) < 0);
    column.reject(
        unknown.findFirst().orElse(new Occurrences()),
        "one of the training labels " + InputNotes.list(classes),
        "spell the labels as in the training data");
    Cells cells = column.cells();
    UDF1<@Nullable String, @Nullable Double> classIndex =
        value ->
            value == null || isGap(Cells.trim(value), cells, labels)
                ? null
                : Double.valueOf(labels.indexOf(value));
    return functions
        .udf(classIndex, DataTypes.DoubleType)
        .apply(functions.col(column.input()).cast("string"));
  }

  private static boolean isGap(String text, Cells cells, ClassLabels labels) {
    return cells.isMissing(text) && !(StringUtils.isAlpha(text) && labels.names().contains(text));
  }

  /** Leaves out the rows whose label is missing. */
  Dataset<Row> labeled(Dataset<Row> rows) {
    return column.profile().missing.count == 0 ? rows : rows.filter(encoded.isNotNull());
  }

  void noteMissing(InputNotes notes) {
    ColumnProfile profile = column.profile();
    long count = profile.missing.count;
    for (Occurrences word : profile.gapWords.values().values()) {
      count -= classes.contains(word.text) ? word.count : 0;
    }
    column.noteRows(notes, "Left out", count, "a label");
  }

  private static void requireValues(ProfiledColumn column) {
    column.requireType(column.isTextOrNumber(), "numbers or text as labels");
    column.require(
        column.profile().numPresent > 0,
        "expected labels, got only missing values; check %s",
        Setting.LABEL_COLUMN);
  }
}
