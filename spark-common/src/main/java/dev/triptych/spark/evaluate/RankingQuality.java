package dev.triptych.spark.evaluate;

import dev.triptych.core.family.ratings.TopItems;
import dev.triptych.core.metrics.Metric;
import dev.triptych.spark.model.TopLists;
import dev.triptych.spark.read.InternalRows;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.mllib.evaluation.RankingMetrics;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/** Scores lists, by default of ten items, on test events with MLlib's ranking metrics. */
public final class RankingQuality {
  private RankingQuality() {}

  /**
   * Returns the means over the users with new items in the test pairs, or nothing if there is none.
   *
   * @param model null for the most popular items, which unknown users get in any case
   */
  public static Map<Metric, Double> of(
      @Nullable ALSModel model, Dataset<Row> training, Dataset<Row> test) {
    return of(model, training, test, TopItems.USUAL_LENGTH);
  }

  /** The same for lists of another length. */
  public static Map<Metric, Double> of(
      @Nullable ALSModel model, Dataset<Row> training, Dataset<Row> test, int k) {
    Dataset<Row> seen = TopLists.seen(training);
    Dataset<Row> popularity = TopLists.popularity(seen);
    Dataset<Row> none = popularity.selectExpr("id", "array(float(0)) AS features").limit(0);
    Dataset<Row> users =
        TopLists.joined(TopLists.seen(test).toDF("id", "tested"), seen)
            .selectExpr("id", "seen", "array_except(tested, coalesce(seen, array())) AS key")
            .filter("size(key) > 0");

    JavaRDD<Tuple2<List<Integer>, List<Integer>>> lists =
        InternalRows.external(
                TopLists.of(
                    TopLists.joined(users, model == null ? none : model.userFactors()),
                    model == null ? none : model.itemFactors(),
                    popularity,
                    k))
            .<Tuple2<List<Integer>, List<Integer>>>map(
                row ->
                    new Tuple2<>(new ArrayList<>(row.getList(1)), new ArrayList<>(row.getList(0))))
            .persist(StorageLevel.MEMORY_AND_DISK());
    try {
      RankingMetrics<Integer> metrics = RankingMetrics.of(lists);
      return lists.count() == 0
          ? Map.of()
          : new EnumMap<>(
              Map.of(
                  Metric.PRECISION,
                  metrics.precisionAt(k),
                  Metric.RECALL,
                  metrics.recallAt(k),
                  Metric.NDCG,
                  metrics.ndcgAt(k)));
    } finally {
      lists.unpersist(false);
    }
  }
}
