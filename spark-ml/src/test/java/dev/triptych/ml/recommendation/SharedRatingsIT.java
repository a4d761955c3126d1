package dev.triptych.ml.recommendation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.ml.SharedRows;
import dev.triptych.testing.SparkSessions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.api.java.function.FilterFunction;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.util.LongAccumulator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.jdk.javaapi.CollectionConverters;

@Tag("slow")
class SharedRatingsIT {
  private final JavaSparkContext spark =
      JavaSparkContext.fromSparkContext(SparkSessions.local().sparkContext());
  private final int firstRdd = spark.sc().newRddId();
  private final ALS als = new ALS().setRank(2).setRegParam(0.1).setMaxIter(1).setSeed(1);
  private final Dataset<Row> ratings =
      SparkSessions.local()
          .range(0, 300, 1, 2)
          .selectExpr("id % 17 AS user", "id % 13 AS item", "3 + sin(id) AS rating", "id AS other");

  private List<String> caches() {
    return spark.getPersistentRDDs().values().stream()
        .filter(rdd -> rdd.id() > firstRdd)
        .map(rdd -> rdd.name())
        .toList();
  }

  private static List<Row> items(ALSModel model) {
    return model.itemFactors().collectAsList();
  }

  @Test
  void paramMapsReadTheRatingsOncePerSetOfColumnsAndGiveTheModelsOfSeparateFits() {
    LongAccumulator numRead = spark.sc().longAccumulator();
    Dataset<Row> rows =
        ratings.filter(
            (FilterFunction<Row>)
                row -> {
                  numRead.add(1);
                  return true;
                });
    List<ParamMap> grid =
        List.of(
            new ParamMap().put(als.validationFraction().w(0.2)),
            new ParamMap().put(als.rank().w(3)).put(als.nonnegative().w(true)),
            new ParamMap().put(als.seed().w(2L)),
            new ParamMap().put(als.mode().w("gossip")),
            new ParamMap().put(als.ratingCol().w("other")));

    List<ALSModel> models =
        CollectionConverters.asJava(als.fit(rows, CollectionConverters.asScala(grid).toList()));

    assertThat(numRead.sum()).isEqualTo(2 * 300);
    assertThat(caches()).isEmpty();
    for (int k = 0; k < grid.size(); k++) {
      assertThat(items(models.get(k))).isEqualTo(items(als.fit(rows, grid.get(k))));
    }
  }

  @Test
  void concurrentFitsShuffleOnceAndAFailedOneLeavesNothingBehind() throws Exception {
    try (SharedRows shared = SharedRows.of(ratings)) {
      List<CompletableFuture<ALSModel>> fits =
          Stream.of(2, 3, 4)
              .map(rank -> als.copy(ParamMap.empty()).setRank(rank))
              .map(each -> CompletableFuture.supplyAsync(() -> each.fit(shared.dataset())))
              .toList();
      for (CompletableFuture<ALSModel> fit : fits) {
        assertThat(items(fit.get(1, TimeUnit.MINUTES))).hasSize(13);
      }
      assertThatThrownBy(() -> als.setValidationFraction(1e-6).fit(shared.dataset()))
          .hasMessageContaining("expected rows on both sides");

      assertThat(caches())
          .containsExactlyInAnyOrder("input ratings", "ratings by user", "ratings by item");
    }
    assertThat(caches()).isEmpty();
  }
}
