package dev.triptych.spark.read;

import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.internal.SQLConf;
import org.apache.spark.sql.types.StructType;

/** Converts between DataFrames and Spark's internal rows, which avoids an object per cell. */
public final class InternalRows {
  private InternalRows() {}

  /** Returns the rows of a table. Spark reuses the row objects. */
  public static JavaRDD<InternalRow> of(Dataset<Row> table) {
    // Readers take their settings from the active session, which may be another one.
    return SQLConf.withExistingConf(
        table.sparkSession().sessionState().conf(),
        () ->
            ((org.apache.spark.sql.classic.Dataset<Row>) table)
                .queryExecution()
                .toRdd()
                .toJavaRDD());
  }

  /** Returns the same rows behind a fixed plan, which later queries do not optimize again. */
  public static Dataset<Row> planned(Dataset<Row> table) {
    return toTable(table.sparkSession(), of(table), table.schema());
  }

  /** Wraps rows whose fields have these types. */
  public static Dataset<Row> toTable(
      SparkSession spark, JavaRDD<InternalRow> rows, StructType schema) {
    return ((org.apache.spark.sql.classic.SparkSession) spark)
        .internalCreateDataFrame(rows.rdd(), schema, false);
  }
}
