package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.spark.read.InternalRows;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Labels, weights and offsets that are computed from Parquet columns with nested nulls. */
@Tag("slow")
@Tag("rows")
class NestedNullsIT {
  private static Dataset<Row> table;

  @BeforeAll
  static void write(@TempDir Path folder) {
    // Columnar scans need generated code.
    SparkSession spark = SparkSessions.local().newSession();
    spark.conf().set("spark.sql.codegen.wholeStage", "true");
    spark.conf().set("spark.sql.codegen.factoryMode", "FALLBACK");
    spark.conf().set("spark.sql.parquet.columnarReaderBatchSize", "4");
    String path = folder.resolve("rows").toString();
    spark
        .range(0, 20, 1, 1)
        .selectExpr("if(id % 3 = 0, null, double(id)) AS price")
        .selectExpr(
            "price",
            "array(price, 1d) AS prices",
            "struct(price) AS purchase",
            "map(1, price) AS byKey")
        .write()
        .parquet(path);
    table = spark.read().parquet(path);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "aggregate(prices, 0d, (a, b) -> a + coalesce(b, 0d))",
        "size(array_compact(prices))",
        "size(array_compact(map_values(byKey)))",
        "coalesce(purchase.price, 0d)",
        "purchase.price",
        "2 * price"
      })
  void valuesAreThoseOfSpark(String expression) {
    Dataset<Row> column = table.selectExpr("double(" + expression + ")");
    assertThat(
            InternalRows.withVectorViews(column)
                .map(row -> row.isNullAt(0) ? Double.NaN : row.getDouble(0))
                .collect())
        .containsExactlyElementsOf(
            column.collectAsList().stream()
                .map(row -> row.isNullAt(0) ? Double.NaN : row.getDouble(0))
                .toList());
  }
}
