package dev.triptych.spark.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.triptych.core.stealing.WorkScheduler.Chunk;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.rdd.Placement;
import dev.triptych.testing.Decommissions;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.storage.BlockId;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.StorageLevel;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
@Tag("cluster")
class TransfersIT {
  private static final Duration WAIT = Duration.ofSeconds(90);

  @Test
  @Tag("extended")
  void aCopyIsReadLocallyAndDoesNotPreventTheMigrationOfItsOriginal() throws IOException {
    Map<String, String> conf = new HashMap<>(Decommissions.CONF);
    conf.put("spark.locality.wait", "90s");
    try (SparkSession session = SparkSessions.localCluster(conf)) {
      JavaSparkContext spark = JavaSparkContext.fromSparkContext(session.sparkContext());
      await().atMost(WAIT).until(() -> TaskSlots.now(spark.sc()) == 2);
      JavaRDD<Integer> oneTask = spark.parallelize(List.of(1), 1);
      JavaRDD<int[]> rows = on("0", oneTask).map(value -> new int[] {value}).cache();
      assertThat(rows.count()).isOne();
      int id = rows.id();

      on("1", oneTask).foreach(unused -> steal(id));
      assertThat(Placement.locations(rows)).containsExactly("0");
      assertThat(on("1", isLocal(rows)).collect()).containsExactly(true);

      Decommissions.begin(spark.sc(), "0");
      await().atMost(WAIT).until(() -> !Placement.locations(rows).contains("0"));
      assertThat(Placement.locations(rows)).containsExactly("1");

      rows.unpersist(false);
      JavaRDD<Integer> numBlocks =
          on("1", oneTask)
              .map(
                  unused ->
                      SparkEnv.get().blockManager().getMatchingBlockIds(BlockId::isRDD).size());
      await().atMost(WAIT).until(() -> numBlocks.first() == 0);
    }
  }

  private static <T> JavaRDD<T> on(String executor, JavaRDD<T> rdd) {
    return Placement.preferring(
        rdd, List.of(Objects.requireNonNull(TaskSlots.executors(rdd.context()).get(executor))));
  }

  /** Every remote read deserializes a new array. */
  private static JavaRDD<Boolean> isLocal(JavaRDD<int[]> rows) {
    GroupedRdd.Reader<int[], Boolean> twice =
        (partition, members) -> {
          List<int[]> reads = new ArrayList<>();
          members.get(0).forEach(reads::add);
          members.get(0).forEach(reads::add);
          return List.of(reads.get(0) == reads.get(1)).iterator();
        };
    return new GroupedRdd<>(rows, GroupedRdd.consecutive(1, 1), twice, List.of()).toJavaRDD();
  }

  private static void steal(int rddId) {
    Chunk chunk = new Chunk(0, 0, 1);
    Transfers.start("run", chunk, Map.of(new RDDBlockId(rddId, 0), StorageLevel.MEMORY_AND_DISK()));
    await().atMost(WAIT).until(() -> Transfers.take("run", chunk).isPresent());
  }
}
