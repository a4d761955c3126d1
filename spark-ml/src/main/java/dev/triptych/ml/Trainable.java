package dev.triptych.ml;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.ml.param.Params;
import org.apache.spark.sql.Dataset;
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

  /**
   * Internal. Returns a new estimator of one of our classes or its MLlib namesake, or null for any
   * other.
   */
  static @Nullable Trainable<?> named(String className) {
    Matcher name =
        Pattern.compile(
                "(?:dev\\.triptych|org\\.apache\\.spark)\\.ml\\.((?:classification|feature|regression|recommendation)\\.\\w+)")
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
}
