package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the user says about columns, by name, or by number from 1 if there is no header.
 *
 * @param positiveClass label value of a binary problem
 * @param numHashed size of the hashed feature space; null derives it from the data
 * @param user column of a ratings table
 * @param item column of a ratings table
 * @param text columns of free text
 * @param exposure column that the expected count of a Poisson model is proportional to
 * @param times columns of Unix times
 * @param numeric columns to use as plain numbers; {@link #ALL} stands for all that hold numbers
 * @param labelsAreIndices whether integer labels are class indices, however many do not occur
 */
public record ColumnOptions(
    @Nullable String label,
    @Nullable String positiveClass,
    @Nullable String weight,
    List<String> ignored,
    List<String> categorical,
    @Nullable Integer numHashed,
    @Nullable String user,
    @Nullable String item,
    List<String> text,
    @Nullable String exposure,
    List<String> times,
    List<String> numeric,
    boolean labelsAreIndices) {
  public static final String ALL = "*";

  private static final int MAX_HASHED = 1 << 22;

  public ColumnOptions {
    ignored = List.copyOf(ignored);
    categorical = List.copyOf(categorical);
    text = List.copyOf(text);
    times = List.copyOf(times);
    numeric = List.copyOf(numeric);
    require(
        numHashed == null || (numHashed >= 1 && numHashed <= MAX_HASHED),
        "--hash-features: expected 1 to %d, got %s",
        MAX_HASHED,
        numHashed);
  }

  /** Detects free text, and has no exposure. */
  public ColumnOptions(
      @Nullable String label,
      @Nullable String positiveClass,
      @Nullable String weight,
      List<String> ignored,
      List<String> categorical,
      @Nullable Integer numHashed,
      @Nullable String user,
      @Nullable String item) {
    this(
        label,
        positiveClass,
        weight,
        ignored,
        categorical,
        numHashed,
        user,
        item,
        List.of(),
        null,
        List.of(),
        List.of(),
        false);
  }

  /** Detects everything except, optionally, the label. */
  public static ColumnOptions ofLabel(@Nullable String label) {
    return new ColumnOptions(label, null, null, List.of(), List.of(), null, null, null);
  }

  /** Takes all numbers as they stand. */
  public static ColumnOptions ofNumbers(@Nullable String label) {
    List<String> none = List.of();
    return new ColumnOptions(
        label, null, null, none, none, null, null, null, none, null, none, List.of(ALL), false);
  }

  public ColumnOptions withLabelsAsIndices(boolean areIndices) {
    return new ColumnOptions(
        label,
        positiveClass,
        weight,
        ignored,
        categorical,
        numHashed,
        user,
        item,
        text,
        exposure,
        times,
        numeric,
        areIndices);
  }

  /** Returns all named columns other than the label. */
  public List<String> otherColumns() {
    return Stream.of(
            ignored.stream(),
            categorical.stream(),
            text.stream(),
            times.stream(),
            numeric.stream().filter(name -> !name.equals(ALL)),
            Stream.of(weight, exposure, user, item))
        .flatMap(names -> names)
        .filter(Objects::nonNull)
        .toList();
  }

  /** Returns the names that identify a header row. */
  public List<String> expectedNames() {
    return Stream.concat(Stream.of(label == null ? "label" : label), otherColumns().stream())
        .toList();
  }
}
