package dev.triptych.spark.table;

import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions.DateOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Tells the user how the columns of a training table were interpreted. */
final class TableSummary {
  private TableSummary() {}

  static void describe(MatchedTable matched, ColumnRoles roles, LabelKind kind, InputNotes notes) {
    RawTable raw = matched.table().raw();
    InputSchema schema = matched.schema();
    notes.add("Format", matched.table().description());
    if (roles.label() >= 0) {
      notes.add(
          "Label",
          (raw.hasHeader() ? "" : "column ")
              + raw.shownName(roles.label())
              + (schema.classes().isEmpty()
                  ? ""
                  : "; " + new ClassLabels(schema.classes()).description(kind)));
    }
    if (roles.weight() >= 0) {
      notes.add("Weight", raw.shownName(roles.weight()));
    }
    if (roles.exposure() >= 0) {
      notes.add("Exposure", raw.shownName(roles.exposure()));
    }
    List<String> text = new ArrayList<>();
    List<String> dates = new ArrayList<>();
    List<String> numeric = new ArrayList<>();
    List<String> far = new ArrayList<>();
    List<String> ranges = new ArrayList<>();
    List<String> categorical = new ArrayList<>();
    for (int f = 0; f < schema.features().size(); f++) {
      FeatureColumn feature = schema.features().get(f);
      String name = raw.shownName(matched.sources().get(f));
      switch (feature.kind()) {
        case NUMERIC -> {
          numeric.add(feature.unit().isEmpty() ? name : name + " (in " + feature.unit() + ")");
          feature
              .rules()
              .markers()
              .forEach(
                  marker ->
                      far.add(
                          name + " (" + Markers.plain(marker) + " is a category, not a number)"));
          long numRanges = matched.table().numbers(matched.sources().get(f)).numRanges();
          if (numRanges > 0) {
            ranges.add(name + " (midpoints in " + InputNotes.count(numRanges, "cell") + ")");
          }
        }
        case LEVELS -> {
          if (feature.size() > feature.rules().markers().size()) {
            categorical.add(
                name + " (" + InputNotes.count(feature.size(), "value") + ", also a number)");
          }
        }
        case TEXT ->
            text.add(
                name + " (words hashed into " + InputNotes.count(feature.size(), "feature") + ")");
        case DATE -> dates.add(name + " (" + parts(feature) + ")");
        case ARRAY, VECTOR ->
            numeric.add(name + " (" + InputNotes.count(feature.size(), "element") + ")");
        case ONE_HOT ->
            categorical.add(
                name
                    + " ("
                    + InputNotes.count(feature.size(), "value")
                    + (feature.categories().contains(CleaningSql.MISSING_CATEGORY)
                        ? " including missing)"
                        : ")"));
        case TAGS ->
            categorical.add(name + " (lists of " + InputNotes.count(feature.size(), "tag") + ")");
        case HASHED ->
            categorical.add(
                name + " (hashed into " + InputNotes.count(schema.numHashed(), "feature") + ")");
        case INTEGER_ID, TEXT_ID ->
            notes.add(f == 0 ? "User" : "Item", (raw.hasHeader() ? "" : "column ") + name);
      }
    }
    notes.add("Numeric", numeric);
    notes.add("Far values", far);
    notes.add("Ranges", ranges);
    notes.add("Categorical", categorical);
    notes.add("Text", text);
    notes.add("Dates", dates);
    notes.add("Dropped", dropped(raw, roles));
    notes.add("Imputed", matched.imputed());
  }

  private static String parts(FeatureColumn feature) {
    DateOrder order = feature.date().trainedOrder();
    return feature.date().parts().stream()
            .map(DateParts.Part::optionName)
            .collect(Collectors.joining(", "))
        + (order == null ? "" : order == DateOrder.DMY ? "; day first" : "; month first")
        + (feature.hasUnixTimes() ? "; " + UnixTimes.description(feature.unit()) : "")
        + (feature.inUtc() ? "; in UTC" : "")
        + (feature.refusesInstants() ? "; serve as text or timestamp_ntz" : "");
  }

  static List<String> dropped(RawTable raw, ColumnRoles roles) {
    return roles.dropped().entrySet().stream()
        .map(
            each -> {
              int c = each.getKey();
              return (raw.names().get(c).equals("_c" + c) ? "column " + (c + 1) : raw.shownName(c))
                  + " ("
                  + each.getValue()
                  + ")";
            })
        .toList();
  }
}
