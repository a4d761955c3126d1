package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.experiment.Mode;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.spark.ml.Estimator;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/**
 * The usual options of a {@link Comparison} as typed methods. Each one has the meaning and the
 * default of the {@code compare} option of the same name. Immutable: every method returns a new
 * builder.
 *
 * <pre>{@code
 * Comparison done = Comparison.builder().data(table).workers(8).budget(Duration.ofMinutes(2)).run(spark);
 * }</pre>
 */
public final class ComparisonBuilder {
  private final Map<String, String> options;
  private final @Nullable Dataset<?> table;
  private final @Nullable Estimator<?> estimator;
  private final @Nullable Dataset<?> test;

  ComparisonBuilder(
      Map<String, String> options,
      @Nullable Dataset<?> table,
      @Nullable Estimator<?> estimator,
      @Nullable Dataset<?> test) {
    this.test = test;
    this.estimator = estimator;
    this.options = options;
    this.table = table;
  }

  /** Trains on a catalog dataset, a path, {@code table:NAME} or generated data. */
  public ComparisonBuilder data(String data) {
    return new ComparisonBuilder(options, null, estimator, test).option("data", data);
  }

  /** Trains on a DataFrame of raw columns, or with a {@code features} vector. */
  public ComparisonBuilder data(Dataset<?> rows) {
    return new ComparisonBuilder(options, rows, estimator, test);
  }

  /**
   * Compares the modes of one of Triptych's estimators or its MLlib namesake on a DataFrame. Its
   * params define the problem; see {@link Comparison#bestEstimator}.
   */
  public ComparisonBuilder estimator(Estimator<?> compared) {
    return new ComparisonBuilder(options, table, compared, test);
  }

  /** Scores the fits of an estimator on these rows, instead of a random holdout. */
  public ComparisonBuilder test(Dataset<?> rows) {
    return new ComparisonBuilder(options, table, estimator, rows);
  }

  public ComparisonBuilder modes(Mode... modes) {
    return option(
        "modes", Arrays.stream(modes).map(Mode::optionName).collect(Collectors.joining(",")));
  }

  public ComparisonBuilder workers(int count) {
    return option("workers", String.valueOf(count));
  }

  /** Limits the wall-clock time of the whole comparison. */
  public ComparisonBuilder budget(Duration limit) {
    return option("budget", limit.toMillis() + "ms");
  }

  /** Trains for a fixed number of epochs instead of to a level of suboptimality. */
  public ComparisonBuilder epochs(double epochs) {
    return option("epochs", String.valueOf(epochs));
  }

  /** Sets any option of {@code compare} by its name without dashes; a flag takes {@code true}. */
  public ComparisonBuilder option(String name, String value) {
    Map<String, String> changed = new LinkedHashMap<>(options);
    changed.put(name, value);
    return new ComparisonBuilder(changed, table, estimator, test);
  }

  /**
   * Runs the comparison.
   *
   * @throws InvalidInputException as {@link Comparison#run(SparkSession, String)} does
   */
  public Comparison run(SparkSession spark) {
    List<String> words =
        options.entrySet().stream()
            .map(each -> "--" + each.getKey() + "=" + each.getValue())
            .toList();
    require(
        test == null || estimator != null,
        "test: expected an estimator beside a DataFrame of test rows");
    if (table == null) {
      require(estimator == null, "estimator: expected a DataFrame as the data");
      return Comparison.run(spark, words);
    } else if (estimator != null) {
      return Comparison.run(table, test, estimator, words);
    }
    String view = "triptych_" + UUID.randomUUID().toString().substring(0, 8);
    table.createOrReplaceTempView(view);
    try {
      return data("table:" + view).run(table.sparkSession());
    } finally {
      // The catalog's dropTempView would also uncache the user's DataFrame.
      boolean unused = table.sparkSession().sessionState().catalog().dropTempView(view);
    }
  }
}
