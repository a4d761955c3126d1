package dev.triptych.ml.recommendation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
@Tag("slow")
class FactorsIT {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSavedModelPredictsAMachinesRatingsToSinglePrecision(boolean biases, @TempDir Path folder)
      throws Exception {
    SparkSession spark = SparkSessions.local();
    int[] users = {3, 17, 40};
    int[] items = {1, 2, 900, 7000};
    FactorizationMachine model =
        FactorizationMachine.ofRatings(3, 4, 2, biases, biases ? 3.5 : 0, 0.1);
    double[] weights = new SplittableRandom(1).doubles(model.numParameters(), -1, 1).toArray();
    String path = folder.resolve("model").toString();
    Factors.of(model, weights, users, items)
        .model("uid", spark)
        .setUserCol("user")
        .setItemCol("item")
        .setColdStartStrategy("nan")
        .save(path);
    Dataset<Row> pairs =
        spark.sql("select * from values (3, 1), (17, 900), (40, 7000) as r(user, item)");
    for (Row row : ALSModel.load(path).transform(pairs).collectAsList()) {
      int u = Arrays.binarySearch(users, row.<Integer>getAs("user"));
      int i = Arrays.binarySearch(items, row.<Integer>getAs("item"));
      ExampleBlock pair =
          ExampleBlock.sparse(7, new double[1], new int[] {0, 2}, new int[] {u, 3 + i}, null);
      assertThat((double) row.<Float>getAs("prediction"))
          .isCloseTo(model.score(pair, 0, weights), within(1e-5));
    }
  }
}
