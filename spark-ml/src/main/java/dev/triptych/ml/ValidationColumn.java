package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.jspecify.annotations.Nullable;

/** Splits a dataset by {@code validationIndicatorCol}. Internal; public for the subpackages. */
public final class ValidationColumn {
  private ValidationColumn() {}

  /** Returns the rows that are not for validation. */
  public static Dataset<?> training(ModeParams<?> params, Dataset<?> dataset) {
    return isSet(params) ? dataset.filter(functions.not(indicator(params, dataset))) : dataset;
  }

  /** Returns null if the param is not set. */
  public static @Nullable Dataset<?> validation(ModeParams<?> params, Dataset<?> dataset) {
    return isSet(params) ? dataset.filter(indicator(params, dataset)) : null;
  }

  static boolean isSet(ModeParams<?> params) {
    return params.isDefined(params.validationIndicatorCol())
        && !params.getValidationIndicatorCol().isEmpty();
  }

  /** Rejects a column that marks no row. */
  public static void requireRows(ModeParams<?> params, long numRows) {
    require(
        numRows > 0,
        "validationIndicatorCol: expected some rows in which %s is true, got none; clear the param to train without validation",
        params.getValidationIndicatorCol());
  }

  private static Column indicator(ModeParams<?> params, Dataset<?> dataset) {
    String name = params.getValidationIndicatorCol();
    require(
        !params.isDefined(params.validationFraction()),
        "validationIndicatorCol: expected either it or validationFraction, got both");
    DataType type = dataset.select(functions.col(name)).schema().fields()[0].dataType();
    require(
        type.equals(DataTypes.BooleanType),
        "validationIndicatorCol: expected a boolean column, but %s is of type %s; cast it",
        name,
        type.simpleString());
    return functions.coalesce(functions.col(name), functions.lit(false));
  }
}
