package dev.triptych.spark.table;

import dev.triptych.spark.table.FeatureColumn.Kind;
import dev.triptych.spark.table.FeatureColumn.Rules;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.spark.sql.Column;

/** A {@link FeatureColumn} while the steps of fitting fill it in. */
final class FeatureDraft {
  final ProfiledColumn column;
  Kind kind;
  double mean;
  List<String> categories = List.of();
  boolean inUtc;
  String unit = "";
  DateParts date = DateParts.NONE;
  WordFeatures words = WordFeatures.NONE;
  boolean refusesInstants;
  String separator = "";
  List<String> path = List.of();
  Rules rules = Rules.NONE;

  /** The values of a numeric column that get an indicator beside its number. */
  final Set<Double> levels = new TreeSet<>();

  FeatureDraft(ProfiledColumn column, Kind kind) {
    this.column = column;
    this.kind = kind;
  }

  FeatureColumn build() {
    return build(kind, mean, categories);
  }

  FeatureColumn buildLevels() {
    return build(Kind.LEVELS, 0, levels.stream().map(String::valueOf).toList());
  }

  private FeatureColumn build(Kind kind, double mean, List<String> categories) {
    int size =
        switch (kind) {
          case HASHED -> 0;
          case NUMERIC, INTEGER_ID, TEXT_ID -> 1;
          case ONE_HOT, TAGS, LEVELS -> categories.size();
          case ARRAY, VECTOR -> column.requireVectors();
          case TEXT -> words.idf().size();
          case DATE -> date.size();
        };
    return new FeatureColumn(
        column.name(),
        kind,
        size,
        mean,
        categories,
        inUtc,
        unit,
        date,
        words,
        refusesInstants,
        separator,
        path,
        rules);
  }

  /** Returns the column in the form that the feature's transformer takes. */
  Column cleaned() {
    return column.cleaned(build());
  }
}
