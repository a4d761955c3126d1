package dev.triptych.spark.table;

import dev.triptych.core.Setting;
import dev.triptych.spark.table.FeatureColumn.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.function.DoubleUnaryOperator;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the readings of numeric columns: as a quantity, as categories, as dates, and whether a
 * cell is missing. The cells show which are plausible, and the labels of the training rows which of
 * them predict. Column names play no part.
 */
final class NumericColumns {
  // Squared t statistics, at a significance of 0.05 and 0.001.
  private static final double LIKELY = 4;
  static final double CLEAR = 11;

  /** Spark is slow to plan many categorical columns. */
  private static final int MAX_CODED_COLUMNS = 40;

  /** Codes of which fewer recur in the latest rows, such as invoice numbers, cannot predict. */
  private static final double MIN_RECURRING = 0.05;

  private static final List<DoubleUnaryOperator> CYCLES =
      List.of(hours -> hours % 24, hours -> hours / 24 % 7, hours -> hours / 730.5 % 12);

  private final List<FeatureDraft> features;
  private final ProfiledTable training;
  private final LabelColumn label;
  private final ColumnRoles roles;

  /** All sampled rows, without a model. */
  private final SampleFit sample;

  private SampleFit fit;

  /** Takes the features to revise, and the profile of the training rows alone. */
  NumericColumns(
      List<FeatureDraft> features, ProfiledTable training, LabelColumn label, ColumnRoles roles) {
    this.features = features;
    this.training = training;
    this.label = label;
    this.roles = roles;
    this.sample = SampleFit.of(training.column(label.column.index()), label.classes);
    ProfiledColumn weight = training.optionalColumn(roles.column(Setting.WEIGHT_COLUMN));
    this.fit = sample.thinned(weight);
  }

  /**
   * Adds readings to the features, and drops row numbers. A handful of rows shows no range or
   * effect. May run a Spark job on the rows.
   *
   * @param isPlain tells the columns to leave as they are
   * @param time orders the rows, if anything does
   */
  void revise(Predicate<ProfiledColumn> isPlain, @Nullable FeatureDraft time, Dataset<Row> rows) {
    List<FeatureDraft> open = new ArrayList<>(features);
    open.removeIf(
        each ->
            each.kind != Kind.NUMERIC
                || isPlain.test(each.column)
                || numbers(each).count == 0
                || fit.numRows() <= ColumnProfile.FEW_VALUES);
    open.forEach(each -> fit = fit.withoutRepeats(fit.column(each)));
    open.forEach(this::limit);
    setModel(List.of(), List.of());
    if (label.classes.isEmpty() && !isPlain.test(label.column)) {
      checkLabel();
    }
    open.removeIf(this::readAsDates);
    double[] latest = latestRows(time, open);
    List<FeatureDraft> counters = open.stream().filter(this::isCounter).toList();
    setModel(counters, List.of());
    counters.forEach(this::dropIfUseless);
    open.removeAll(counters);

    setModel(List.of(), List.of());
    List<FeatureDraft> candidates =
        open.stream().filter(each -> mayBeCodes(each, time, latest)).toList();
    List<FeatureDraft> codes = new ArrayList<>();
    ToDoubleFunction<FeatureDraft> gain = each -> fit.gainOfCodes(fit.keys(each), ordinary(each));
    addBest(codes, candidates, gain);
    // Once the strong codes are in the model, the weak ones show.
    setModel(List.of(), codes);
    addBest(codes, candidates, gain);
    if (!training.profile().sample.isComplete()) {
      addFromAllRows(codes, candidates, rows);
    }
    setModel(counters, codes);
    ListUtils.retainAll(counters, features).forEach(this::dropIfUseless);
    // Indicators for years would take the trend from a time, and a new year has none.
    Stream.concat(Stream.ofNullable(time), ListUtils.retainAll(counters, features).stream())
        .forEach(
            trend ->
                codes.removeIf(
                    each ->
                        !each.column.equals(trend.column)
                            && fit.arePeriods(fit.column(each), fit.column(trend))));
    for (FeatureDraft feature : open) {
      if (fit.evidenceOfSlope(indicator(feature, Double.NaN)) > LIKELY) {
        feature.levels.add(Double.NaN);
      }
    }
    setModel(codes, List.of());
    codes.forEach(this::readAsCategories);
  }

  /** Without a time, a column by which the table is sorted may be one, such as a year. */
  private double[] latestRows(@Nullable FeatureDraft time, List<FeatureDraft> open) {
    return (time != null
            ? Stream.of(time)
            : open.stream()
                .filter(each -> numbers(each).order.isSorted() || numbers(each).order.neverTurns()))
        .map(fit::column)
        .max(Comparator.comparingInt(order -> fit.counts(order).size()))
        .map(fit::latest)
        .orElse(new double[fit.labels.length]);
  }

  private ColumnProfile.Numbers numbers(FeatureDraft feature) {
    return training.column(feature.column.index()).numbers();
  }

  private double[] ordinary(FeatureDraft feature) {
    return FarValues.without(fit.column(feature), feature.rules.markers());
  }

  private double[] indicator(FeatureDraft feature, double value) {
    return Arrays.stream(fit.column(feature))
        .map(x -> Double.compare(x, value) == 0 ? 1 : 0)
        .toArray();
  }

  static Stream<double[]> cycles(double[] seconds) {
    return CYCLES.stream()
        .map(
            cycle ->
                Arrays.stream(seconds)
                    .map(x -> Math.floor(cycle.applyAsDouble(x / 3600)))
                    .toArray());
  }

  /** Sets the model to the present readings of all but some features, and to further categories. */
  private void setModel(List<FeatureDraft> omitted, List<FeatureDraft> codes) {
    List<double[]> numbers = new ArrayList<>();
    List<double[]> categories = new ArrayList<>();
    for (FeatureDraft feature : ListUtils.removeAll(features, omitted)) {
      if (feature.kind == Kind.NUMERIC || feature.kind == Kind.DATE) {
        numbers.add(ordinary(feature));
        feature.rules.markers().forEach(marker -> numbers.add(indicator(feature, marker)));
      }
      if (feature.kind == Kind.DATE) {
        cycles(fit.column(feature)).forEach(categories::add);
      } else if (feature.kind == Kind.ONE_HOT || codes.contains(feature)) {
        categories.add(fit.keys(feature));
      }
    }
    fit.setModel(numbers, categories);
  }

  /**
   * Records the training range. A far value gets an indicator instead of its number, unless the
   * label shows that it continues the line. That is also right for a cap or a real extreme.
   */
  private void limit(FeatureDraft feature) {
    double[] x = fit.column(feature);
    NavigableMap<Double, Double> counts = sample.counts(sample.column(feature));
    List<Double> far = FarValues.markers(numbers(feature), counts);
    double[] near = FarValues.without(x, far);
    List<Double> markers = far.stream().filter(value -> !fit.liesOnLine(x, value, near)).toList();
    markers.forEach(counts::remove);
    feature.rules = feature.rules.within(List.of(counts.firstKey(), counts.lastKey()), markers);
    feature.levels.addAll(markers);
    feature.mean =
        markers.isEmpty()
            ? feature.mean
            : sample.mean(FarValues.without(sample.column(feature), markers));
  }

  /** No feature can stand in for a label, so the user must explain a marker that they do not. */
  private void checkLabel() {
    NavigableMap<Double, Double> counts = fit.counts(fit.labels);
    for (double marker :
        FarValues.markers(training.column(label.column.index()).numbers(), counts)) {
      label.column.require(
          !FarValues.isNines(marker)
              || (marker > 0
                  && (counts.getOrDefault(marker, 0.0) < 2 || fit.errorAt(marker) < marker / 10)),
          "the label %s is far from all others; if it marks a missing value, set %s=%s, else list the column in %s",
          FarValues.plain(marker),
          Setting.MISSING_VALUES,
          FarValues.plain(marker),
          Setting.NUMERIC_COLUMNS);
    }
  }

  /**
   * Makes dates of plausible numbers if the label has a cycle; their trend is the number. Each
   * value counts once, because the hour of a mere ID would predict the other rows of that ID.
   */
  private boolean readAsDates(FeatureDraft feature) {
    String unit = NumericDates.plausibleUnit(feature.column, false);
    FeatureDraft dates = unit == null ? null : NumericDates.fit(feature, unit);
    if (unit == null || dates == null || dates.date.size() == 0) {
      return false;
    }
    boolean areDates =
        NumericDates.isEvident(feature.column, unit)
            || fit.byValue(fit.column(dates)).stream()
                .anyMatch(
                    values ->
                        cycles(values.column(dates))
                            .anyMatch(cycle -> values.gainOfCategories(cycle) > 0));
    features.set(features.indexOf(feature), areDates ? dates : feature);
    return areDates;
  }

  /** Returns whether a column has another integer in each row, at about even steps. */
  private boolean isCounter(FeatureDraft feature) {
    ColumnProfile.Numbers all = feature.column.numbers();
    double span = all.max - all.min;
    boolean isEven =
        span < 2.0 * (double) all.count
            || (all.order.isSorted() && Math.abs(all.mean() - all.min - span / 2) < span / 20);
    return isEven
        && !all.hasFractions
        && all.count > ColumnProfile.FEW_VALUES
        && features.size() > 1
        && fit.counts(fit.keys(feature)).size() == fit.numRows();
  }

  /** A counter stays if it is a time index: it carries a trend that no other column gives. */
  private void dropIfUseless(FeatureDraft counter) {
    double[] x = fit.column(counter);
    boolean isSorted = fit.sortsLabels(x);
    training
        .raw()
        .check(
            !isSorted || fit.hasClasses(),
            "column %s counts the rows, which are sorted by the label; list it in %s if it is a row number, else in %s",
            counter.column.shownName(),
            Setting.IGNORE_COLUMNS,
            Setting.NUMERIC_COLUMNS);
    if (features.size() > 1 && (isSorted || fit.evidenceOfSlope(x) < CLEAR)) {
      features.remove(counter);
      roles.dropped.put(counter.column.index(), "row number or ID");
    }
  }

  private boolean mayBeCodes(FeatureDraft feature, @Nullable FeatureDraft time, double[] latest) {
    double[] keys = fit.keys(feature);
    double numValues = fit.counts(keys).size() - feature.rules.markers().size();
    // A table that seems sorted by a time may be sorted by this code.
    boolean mayBeOwnOrder =
        time != null && time.column.equals(feature.column) && roles.column(Setting.TIME_COLUMN) < 0;
    return numValues > (feature.column.profile().missing.count > 0 ? 3 : 2)
        && numValues < fit.numRows() / (isInteger(feature) ? 1 : 2 * ColumnProfile.FEW_VALUES)
        && fit.evidenceOnLatest(keys, latest) > -Math.sqrt(LIKELY)
        && (time == null
            || (mayBeOwnOrder
                && (3 * numValues < fit.numRows() || !numbers(feature).order.neverTurns()))
            || fit.shareSeenEarlier(keys, latest)
                > MIN_RECURRING / (training.profile().numRows / fit.numRows()));
  }

  private static boolean isInteger(FeatureDraft feature) {
    return !feature.column.numbers().hasFractions;
  }

  /** Adds the candidates with a positive score, the best first. */
  private static void addBest(
      List<FeatureDraft> chosen,
      List<FeatureDraft> candidates,
      ToDoubleFunction<FeatureDraft> score) {
    ListUtils.removeAll(candidates, chosen).stream()
        .map(each -> Map.entry(each, -score.applyAsDouble(each)))
        .filter(each -> each.getValue() < 0)
        .sorted(Map.Entry.comparingByValue())
        .limit(MAX_CODED_COLUMNS - chosen.size())
        .forEachOrdered(each -> chosen.add(each.getKey()));
  }

  /** A sample cannot show the effects of many IDs, or of IDs on a rare label. All rows can. */
  private void addFromAllRows(
      List<FeatureDraft> codes, List<FeatureDraft> candidates, Dataset<Row> rows) {
    double informative = fit.numInformativeRows();
    List<FeatureDraft> undecided = new ArrayList<>();
    addBest(
        undecided,
        ListUtils.removeAll(candidates, codes),
        each -> isInteger(each) ? fit.counts(fit.keys(each)).size() - informative / 100 : 0);
    Map<FeatureDraft, ValueSums> sums = ValueSums.of(undecided, rows, label.encoded);
    addBest(
        codes,
        undecided,
        each -> Objects.requireNonNull(sums.get(each)).evidenceOfCodes() - Math.sqrt(CLEAR));
  }

  /** Codes stay numbers too if their order says something about a value that training lacks. */
  private void readAsCategories(FeatureDraft feature) {
    boolean isExact =
        Math.max(-numbers(feature).min, numbers(feature).max) < ColumnProfile.MAX_EXACT;
    boolean isOrdered =
        isExact
            && (fit.evidenceOfOrder(feature) > LIKELY || sample.evidenceOfOrder(feature) > CLEAR);
    if (!isInteger(feature) || (isOrdered && training.profile().sample.isComplete())) {
      feature.levels.addAll(sample.counts(sample.column(feature)).keySet());
      return;
    }
    roles.of(Setting.CATEGORICAL_COLUMNS).add(feature.column.index());
    feature.levels.clear();
    features.add(features.indexOf(feature) + 1, feature.as(Kind.ONE_HOT));
    if (!isOrdered) {
      features.remove(feature);
    }
  }
}
