package dev.triptych.ml;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.ml.param.Params;
import org.apache.spark.sql.Dataset;
import org.jspecify.annotations.Nullable;

/** One of Triptych's estimators. Internal; public for the subpackages and the command line. */
public interface Trainable<M> extends Params {
  /** Internal. Prepares to fit a dataset, without reading it. */
  Fitting<M> open(Dataset<?> dataset);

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
