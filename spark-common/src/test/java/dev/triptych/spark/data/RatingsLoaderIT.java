package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.data.ExampleBlock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.ShuffleStatus;
import org.apache.spark.SparkEnv;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.jdk.javaapi.CollectionConverters;

@Tag("rows")
class RatingsLoaderIT {
  @Test
  void blocksThatWereLostWithTheirExecutorAreMadeAgain(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("ratings.csv");
    Files.write(file, List.of("user,item,rating", "7,1,3", "7,2,4", "9,2,5", "8,5,1"));
    TrainingData data = InputFolder.ratings(file, 2).data();
    List<ExampleBlock> before = data.blocks().collect();

    data.blocks().unpersist(true);
    MapOutputTrackerMaster outputs = (MapOutputTrackerMaster) SparkEnv.get().mapOutputTracker();
    // Not by ID, because Spark's cleaner can remove an earlier test's shuffle at any time.
    for (ShuffleStatus shuffle : CollectionConverters.asJava(outputs.shuffleStatuses()).values()) {
      shuffle.removeOutputsByFilter(executor -> true);
    }
    outputs.incrementEpoch();

    assertThat(data.blocks().collect()).usingRecursiveComparison().isEqualTo(before);
  }
}
