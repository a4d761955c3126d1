package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.Suggestion;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.Holdout;
import dev.triptych.spark.table.ColumnOptions;
import dev.triptych.spark.table.TableRules;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that assign roles to the columns and rows of the training data. */
final class TableOptions {
  @Option(
      names = "--positive-class",
      paramLabel = "VALUE",
      description =
          "Positive label of a binary problem (default: the one that is no negation, or else the larger or alphabetically last one).")
  @Nullable String positiveClass;

  @Option(
      names = "--ignore-columns",
      split = ",",
      paramLabel = "NAME",
      description = "Columns that are not features.")
  List<String> ignored = List.of();

  @Option(
      names = "--categorical-columns",
      split = ",",
      paramLabel = "NAME",
      description = "Columns to encode as categories, whatever they contain.")
  List<String> categorical = List.of();

  @Option(
      names = "--numeric-columns",
      split = ",",
      paramLabel = "NAME",
      description =
          "Columns to use only as plain numbers, however far from the training range; * for all.")
  List<String> numeric = List.of();

  @Option(
      names = "--text-columns",
      split = ",",
      paramLabel = "NAME",
      description = "Columns to encode as words (default: detected).")
  List<String> text = List.of();

  @Option(
      names = "--unix-time-columns",
      split = ",",
      paramLabel = "NAME",
      description =
          "Columns of Unix times, in seconds to nanoseconds, to encode as dates (default: detected).")
  List<String> times = List.of();

  @Option(
      names = "--exposure-column",
      paramLabel = "NAME",
      description = "poisson: column that the expected count is proportional to.")
  @Nullable String exposure;

  @Option(
      names = "--weight-column",
      paramLabel = "NAME",
      description = "Column with the weight of each row, in training and in the test metrics.")
  @Nullable String weight;

  @Option(
      names = "--hash-features",
      paramLabel = "D",
      description =
          "Hash columns with over 1,000 categories into this many features, and each text column too (default: one feature per category, and 8 to 16 per word).")
  @Nullable Integer numHashed;

  @Option(
      names = "--user-column",
      paramLabel = "NAME",
      description = "mf: column of user ids (default: detected).")
  @Nullable String user;

  @Option(
      names = "--item-column",
      paramLabel = "NAME",
      description = "mf: column of item ids (default: detected).")
  @Nullable String item;

  @Option(
      names = "--feedback",
      paramLabel = "KIND",
      description =
          "mf: explicit for ratings, implicit for plays, clicks or purchases (default: by the name and the values of the column).")
  @Nullable String feedback;

  @Option(
      names = "--holdout",
      paramLabel = "SHARE",
      description =
          "Hold out a share of the rows, such as 0.2, as the test set: the latest if they are sorted by time, else random ones (default: none; 0.2 for mf, which also takes 0).")
  @Nullable Double holdoutShare;

  @Option(
      names = "--random-holdout",
      description = "Hold out random rows even if they are sorted by time.")
  boolean isHoldoutRandom;

  @Option(
      names = "--time-column",
      paramLabel = "NAME",
      description =
          "Column of dates or numbers by which --holdout takes the latest rows (default: a sorted column of dates).")
  @Nullable String time;

  /** Rejects options that do not apply to the problem. */
  void check(LabelKind labels, boolean isRatings) {
    require(
        positiveClass == null || labels == LabelKind.BINARY,
        "--positive-class: applies only to binary classification");
    require(
        isRatings || (user == null && item == null),
        "--user-column, --item-column: apply only to --problem mf");
    require(!isRatings || weight == null, "--weight-column: not supported for --problem mf");
    require(
        exposure == null || labels == LabelKind.COUNT,
        "--exposure-column: applies only to --problem poisson");
    require(!isRatings || text.isEmpty(), "--text-columns: not supported for --problem mf");
    require(!isRatings || times.isEmpty(), "--unix-time-columns: not supported for --problem mf");
    require(!isRatings || numeric.isEmpty(), "--numeric-columns: not supported for --problem mf");
    require(!isHoldoutRandom || holdoutShare != null, "--random-holdout: needs --holdout");
    require(
        time == null || (holdoutShare != null && !isHoldoutRandom && !isRatings),
        "--time-column: needs --holdout, and excludes --random-holdout and --problem mf");
    ColumnOptions unusedColumns = columns(null, TableRules.CURRENT);
    if (feedback != null) {
      require(isRatings, "--feedback: applies only to --problem mf");
      Suggestion.requireOneOf("--feedback", feedback, List.of("explicit", "implicit"));
    }
    Holdout unusedHoldout = isRatings && Double.valueOf(0).equals(holdoutShare) ? null : holdout(0);
  }

  ColumnOptions columns(@Nullable String label, TableRules rules) {
    return new ColumnOptions(Map.of(), positiveClass, numHashed, false, rules)
        .with(Setting.IGNORE_COLUMNS, ignored)
        .with(Setting.CATEGORICAL_COLUMNS, categorical)
        .with(Setting.TEXT_COLUMNS, text)
        .with(Setting.UNIX_TIME_COLUMNS, times)
        .with(Setting.NUMERIC_COLUMNS, numeric)
        .with(Setting.LABEL_COLUMN, label)
        .with(Setting.WEIGHT_COLUMN, weight)
        .with(Setting.TIME_COLUMN, time)
        .with(Setting.EXPOSURE_COLUMN, exposure)
        .with(Setting.USER_COLUMN, user)
        .with(Setting.ITEM_COLUMN, item);
  }

  @Nullable Holdout holdout(long seed) {
    return holdoutShare == null ? null : new Holdout(holdoutShare, seed);
  }

  /** Returns the options that were set, since they change the objective. */
  Map<String, String> details(long seed) {
    Map<String, String> details = new LinkedHashMap<>();
    details.put("positive class", Objects.toString(positiveClass, ""));
    details.put("ignored columns", String.join(",", ignored));
    details.put("categorical columns", String.join(",", categorical));
    details.put("numeric columns", String.join(",", numeric));
    details.put("text columns", String.join(",", text));
    details.put("Unix time columns", String.join(",", times));
    details.put("exposure column", Objects.toString(exposure, ""));
    details.put("weight column", Objects.toString(weight, ""));
    details.put("user column", Objects.toString(user, ""));
    details.put("item column", Objects.toString(item, ""));
    details.put("holdout", holdoutShare == null ? "" : holdoutShare + ", seed " + seed);
    details.put("time column", Objects.toString(time, ""));
    details.put("random holdout", isHoldoutRandom ? "true" : "");
    details.values().removeIf(String::isEmpty);
    return details;
  }
}
