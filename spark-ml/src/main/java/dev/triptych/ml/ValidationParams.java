package dev.triptych.ml;

import org.apache.spark.ml.param.DoubleParam;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.param.ParamValidators;
import org.apache.spark.ml.param.Params;

/**
 * The params that choose validation rows. With them, training stops when their loss no longer
 * improves, and the model has the weights with the lowest one.
 *
 * @param <E> the estimator, returned by every setter
 */
public interface ValidationParams<E> extends Params {
  /** A boolean column that is true for validation rows, as in MLlib's gradient-boosted trees. */
  @SuppressWarnings("unchecked")
  default E setValidationIndicatorCol(String value) {
    set(validationIndicatorCol(), value);
    return (E) this;
  }

  default String getValidationIndicatorCol() {
    return getOrDefault(validationIndicatorCol());
  }

  default Param<String> validationIndicatorCol() {
    return StringParams.of(
        this,
        "validationIndicatorCol",
        "name of a boolean column: true marks a validation row, false or null a training row");
  }

  /** The share of the rows to hold out at random; 0 turns off the default validation. */
  @SuppressWarnings("unchecked")
  default E setValidationFraction(double value) {
    set(validationFraction(), (Object) value);
    return (E) this;
  }

  default double getValidationFraction() {
    return (double) getOrDefault(validationFraction());
  }

  default DoubleParam validationFraction() {
    return new DoubleParam(
        this,
        "validationFraction",
        "share of the rows (0 to below 1) that are held out for early stopping; if not set, a few"
            + " percent for factorization machines, ALS and networks unless epochs is set, else none",
        ParamValidators.inRange(0, 1, true, false));
  }
}
