package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.LabelRule;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.Cells;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.table.TableProfile.Shape;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.commons.lang3.StringUtils;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.jspecify.annotations.Nullable;

/** Checks and converts the label of a table. */
record LabelColumn(ProfiledTable table, int index) {
  private static final Comparator<Occurrences> BY_COUNT =
      Comparator.comparingLong((Occurrences seen) -> -seen.count)
          .thenComparing(Occurrences.BY_POSITION);

  /** Returns how many distinct values the profile of such a label must keep. */
  static int maxValues(boolean hasClasses) {
    return hasClasses ? LabelRule.MAX_CLASSES : ColumnProfile.FEW_VALUES;
  }

  /** Finds the classes of a training table. */
  ClassLabels classes(LabelKind kind, ColumnOptions options, InputNotes notes) {
    requireValues();
    ColumnProfile column = table.column(index);
    Map<String, Occurrences> values = new HashMap<>(column.values.values());
    boolean isAsWritten =
        options.categorical().stream().anyMatch(name -> table.raw().indexOf(name) == index);
    if (isAsWritten) {
      values.putAll(column.gapWords.values());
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
      rejectGapWords();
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
    if (kind == LabelKind.BINARY
        && byCount.size() > 2
        && byCount.get(0).count + byCount.get(1).count
            >= Math.min(0.95 * column.numPresent, column.numPresent - 1.0)) {
      table.reject(
          index,
          byCount.get(2),
          "the label %s or %s"
              .formatted(
                  InputNotes.quoted(byCount.get(0).text), InputNotes.quoted(byCount.get(1).text)),
          "repair the cell, or use --missing-values or --problem softmax");
    }
    return ClassLabels.of(
        table.raw().name() + ": column " + table.raw().shownName(index),
        usual.values(),
        kind,
        options.positiveClass(),
        column.numPresent,
        options.labelsAreIndices());
  }

  /** Among other words, NA may be North America. */
  private void rejectGapWords() {
    table.column(index).gapWords.values().values().stream()
        .min(Occurrences.BY_POSITION)
        .ifPresent(
            word ->
                table.reject(
                    index,
                    word,
                    "a clear class or gap",
                    "set --categorical-columns %s if it is a class, or --missing-values %s to leave out its rows"
                        .formatted(table.raw().shownName(index), word.text)));
  }

  /** Returns class indices, or numbers if there are no classes; null where the label is missing. */
  Column encoded(List<String> classes, LabelKind kind) {
    requireValues();
    if (classes.isEmpty()) {
      table.requireNumbers(index, "repair the cell, or check --label-column and --problem");
      if (kind == LabelKind.COUNT) {
        table.reject(
            index,
            table.numbers(index).negative,
            "a label of at least 0",
            "repair the cell, or use --problem linear");
      }
      return table.number(index);
    }
    ClassLabels labels = new ClassLabels(classes);
    table.column(index).values.values().values().stream()
        .filter(seen -> labels.indexOf(seen.text) < 0)
        .min(Occurrences.BY_POSITION)
        .ifPresent(
            unknown ->
                table.reject(
                    index,
                    unknown,
                    "one of the training labels " + InputNotes.list(classes),
                    "spell the labels as in the training data"));
    Cells cells = table.cells();
    UDF1<@Nullable String, @Nullable Double> classIndex =
        value ->
            value == null || isGap(Cells.trim(value), cells, labels)
                ? null
                : Double.valueOf(labels.indexOf(value));
    return functions
        .udf(classIndex, DataTypes.DoubleType)
        .apply(functions.col(RawTable.column(index)).cast("string"));
  }

  private static boolean isGap(String text, Cells cells, ClassLabels labels) {
    return cells.isMissing(text) && !(StringUtils.isAlpha(text) && labels.names().contains(text));
  }

  /** Leaves out the rows whose {@link #encoded} label is missing. */
  Dataset<Row> labeled(Dataset<Row> rows, Column encoded) {
    return table.column(index).missing.count == 0 ? rows : rows.filter(encoded.isNotNull());
  }

  void noteMissing(List<String> classes, InputNotes notes) {
    ColumnProfile column = table.column(index);
    long count =
        column.missing.count
            - column.gapWords.values().values().stream()
                .filter(seen -> classes.contains(seen.text))
                .mapToLong(seen -> seen.count)
                .sum();
    if (count > 0) {
      notes.add(
          "Left out",
          "%s of %s without a label".formatted(InputNotes.count(count, "row"), table.raw().name()));
    }
  }

  private void requireValues() {
    table.requireType(
        index,
        table.shape(index) == Shape.TEXT || table.shape(index) == Shape.NUMBER,
        "numbers or text as labels");
    require(
        table.column(index).numPresent > 0,
        "%s: column %s: expected labels, got only missing values; check --label-column",
        table.raw().name(),
        table.raw().shownName(index));
  }
}
