package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.plan.Layout;
import dev.triptych.testing.SparkSessions;
import org.apache.spark.api.java.JavaRDD;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
@Tag("slow")
@Tag("rows")
class HeldOutRatingsIT {
  /** Their job is the first to read the blocks, and so decides which executor caches each. */
  @Test
  void aWorkersBlocksAreReadByOneTask() {
    Layout layout = Layout.given(2, false, "");
    try (RatingTable table =
            RatingTable.read(
                SparkSessions.local()
                    .range(1_100_000)
                    .selectExpr("id % 1000 AS user", "id div 1000 AS item", "1 AS rating"));
        RatingMatrix matrix = new RatingMatrix(table, layout, 1)) {
      JavaRDD<ExampleBlock> blocks = matrix.byUser();
      PreparedRows.Split split = PreparedRows.holdOutRatings(matrix.forWorkers(layout), 1000, 1);

      assertThat(blocks.getNumPartitions()).isEqualTo(4);
      assertThat(split.validation().getNumPartitions()).isEqualTo(2);
      assertThat(matrix.byWorker(blocks).getNumPartitions()).isEqualTo(2);
    }
  }
}
