package dev.triptych.ml;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.training.Decision;
import dev.triptych.ml.training.FitClock;
import dev.triptych.ml.training.ProgressDisplay;
import dev.triptych.spark.rdd.LocalClasses;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.param.Params;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.types.StructType;
import org.jspecify.annotations.Nullable;

/** One of Triptych's estimators. Only {@link #explain} is public API. */
public interface Trainable<M> extends Params {
  /** Internal. Prepares to fit a dataset, without reading it. */
  Fitting<M> open(Dataset<?> dataset);

  /** Checks the columns, as every pipeline stage does. */
  StructType transformSchema(StructType schema);

  /** Returns the plan that {@code fit} would execute. Reads the data, but does not train. */
  default String explain(Dataset<?> dataset) {
    transformSchema(dataset.schema());
    return open(dataset).explain();
  }

  /** Internal. Returns MLlib's namesake, with this uid and those of the params that it has. */
  default Estimator<?> mllib() {
    Class<?> type = getClass();
    while (!type.getName().startsWith("org.apache.spark.")) {
      type = type.getSuperclass();
    }
    try {
      return copyValues(
          (Estimator<?>) type.getConstructor(String.class).newInstance(uid()), ParamMap.empty());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot create " + type.getName(), e);
    }
  }

  /**
   * Internal. Returns the factors or hidden units, which make each value of a row more expensive.
   */
  default int width() {
    return 1;
  }

  /**
   * Internal. Returns the column whose values a sample keeps or drops with all their rows, or null.
   */
  default @Nullable String sampledColumn() {
    return null;
  }

  /** Internal. Scales the params that count rows, so that this share of them gives a like model. */
  default void adaptToSample(double share) {
    if (share < 1 && hasParam("minCount")) {
      set(
          "minCount",
          (int) Math.max(1, Math.round(share * (int) getOrDefault(getParam("minCount")))));
    }
  }

  /** Internal. Returns the params that make sync mode use a trainer instead of a direct solver. */
  default Map<String, Object> trainerParams() {
    return Map.of();
  }

  /**
   * Internal. Returns true if sync mode takes {@code stepSize} even without an explicit algorithm.
   */
  default boolean alwaysUsesStepSize() {
    return false;
  }

  /**
   * Internal. Scores a model of this estimator or of its namesake on held-out rows, and may change
   * its output columns. Returns null if it cannot be scored.
   */
  default @Nullable FitQuality quality(
      Model<?> model, Dataset<Row> training, Dataset<Row> heldOut) {
    return PredictionQuality.of(this, model, heldOut);
  }

  /**
   * Internal. Returns a new estimator of one of our classes or its MLlib namesake, or null for any
   * other.
   */
  static @Nullable Trainable<?> named(String className) {
    Matcher name =
        Pattern.compile("(?:dev\\.triptych|org\\.apache\\.spark)\\.ml\\.(\\w+\\.\\w+)")
            .matcher(className);
    try {
      return !name.matches()
          ? null
          : Class.forName("dev.triptych.ml." + name.group(1))
              .asSubclass(Trainable.class)
              .getConstructor()
              .newInstance();
    } catch (ReflectiveOperationException | ClassCastException e) {
      return null;
    }
  }

  /**
   * An estimator with an open dataset. Internal.
   *
   * @param rows caches the dataset until this is closed
   * @param solver chooses the solver for the estimator's current params
   */
  record Fitting<M>(Dataset<?> dataset, AutoCloseable rows, Supplier<Solver<M>> solver)
      implements AutoCloseable {
    public Fitting {
      LocalClasses.requireShared(dataset.sparkSession().sparkContext());
    }

    /** Opens the fit of an estimator of feature vectors. */
    public Fitting(DatasetRows rows, Function<DatasetRows, Solver<M>> solver) {
      this(rows.dataset(), rows, () -> solver.apply(rows));
    }

    /** Fits, and closes the rows. */
    public M fit() {
      try (ProgressDisplay progress = ProgressDisplay.open("fit")) {
        progress.begin(FitClock.Stage.LOADING.optionName());
        return Solver.with(dataset, rows, open -> solver.get().model().get());
      }
    }

    /** Returns the plan as text, and closes the rows. */
    public String explain() {
      return Solver.with(dataset, rows, open -> Decision.text(solver.get().plan().get()));
    }

    @Override
    public void close() {
      Solver.with(dataset, rows, open -> true);
    }
  }
}
