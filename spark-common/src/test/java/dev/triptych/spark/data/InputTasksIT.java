package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.spark.read.InternalRows;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.util.List;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("rows")
class InputTasksIT {
  private static List<Long> ids(JavaRDD<InternalRow> rows) {
    return rows.map(row -> row.getLong(0)).collect();
  }

  @Test
  void smallerTasksReadTheSameRowsInTheSameOrder(@TempDir Path folder) {
    SparkSession spark = SparkSessions.local();
    String path = folder.resolve("rows").toString();
    spark.range(0, 1200, 1, 12).write().parquet(path);
    Dataset<Row> all = spark.read().parquet(path);
    Dataset<Row> selected = all.where("id % 3 > 0").selectExpr("2 * id");
    JavaRDD<InternalRow> rows = InternalRows.of(selected);

    JavaRDD<InternalRow> split = InputTasks.byFile(selected, rows, 12);

    assertThat(rows.getNumPartitions()).isEqualTo(4);
    assertThat(split.getNumPartitions()).isEqualTo(12);
    assertThat(ids(split)).hasSize(800).isEqualTo(ids(rows));
    for (Dataset<Row> byPartition :
        List.of(all.sample(0.5, 1), all.where("rand(1) < 0.5"), all.limit(50), all.cache())) {
      assertThat(InputTasks.byFile(byPartition, InternalRows.of(byPartition), 12)).isNull();
    }
    all.unpersist();
  }
}
