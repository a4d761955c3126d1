package dev.triptych.spark.model;

import dev.triptych.core.family.ratings.TopItems;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.read.InternalRows;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * Computes each user's best items on the executors. Only the items' factors pass through the
 * driver. Internal; public for the estimators and the command line.
 */
public final class TopLists {
  private static final float[] FACTOR_OF_POPULARITY = {1};

  private TopLists() {}

  /** Groups pairs of {@code user} and {@code item} into {@code id} and the array {@code seen}. */
  public static Dataset<Row> seen(Dataset<Row> pairs) {
    return pairs
        .groupBy(functions.col("user").as("id"))
        .agg(functions.collect_set("item").as("seen"));
  }

  /** Returns each item's {@code id} and its {@code popularity}, the number of its users. */
  public static Dataset<Row> popularity(Dataset<Row> seen) {
    return seen.select(functions.explode(functions.col("seen")).as("id"))
        .groupBy("id")
        .count()
        .toDF("id", "popularity");
  }

  /** Adds the columns of another table of users by their {@code id}, without a broadcast. */
  public static Dataset<Row> joined(Dataset<Row> users, Dataset<Row> more) {
    return users.join(more.hint("merge"), "id", "left");
  }

  /**
   * Returns {@code key}, the array {@code items}, and their {@code scores}. A user without factors
   * gets the most popular items, and no scores.
   *
   * @param users with any {@code key}, and the nullable arrays {@code seen} and {@code features}
   * @param popularity null to give such users empty lists
   */
  public static Dataset<Row> of(
      Dataset<Row> users, Dataset<Row> itemFactors, @Nullable Dataset<Row> popularity, int length) {
    Broadcast<TopItems> personal = shared(itemFactors.select("id", "features"));
    Broadcast<TopItems> popular =
        shared(
            popularity == null
                ? itemFactors.select("id", "features").limit(0)
                : popularity.selectExpr("id", "array(float(popularity))"));
    JavaRDD<Row> rows = InternalRows.external(users.select("key", "seen", "features"));
    int numSlots = rows.context().defaultParallelism();
    JavaRDD<Row> lists =
        (rows.getNumPartitions() < numSlots ? rows.repartition(numSlots) : rows)
            .mapPartitions(
                part -> IteratorUtils.transformedIterator(part, first -> batch(first, part)))
            .flatMap(batch -> lists(batch, personal.value(), popular.value(), length));
    StructType schema =
        new StructType()
            .add("key", users.schema().apply("key").dataType())
            .add("items", DataTypes.createArrayType(DataTypes.IntegerType, false))
            .add("scores", DataTypes.createArrayType(DataTypes.FloatType, false));
    return users.sparkSession().createDataFrame(lists, schema);
  }

  /** Turns lists into rows of {@code key}, {@code item}, {@code rank} from 1, and {@code score}. */
  public static Dataset<Row> exploded(Dataset<Row> lists) {
    return lists
        .selectExpr("key", "scores", "posexplode(items)")
        .selectExpr("key", "col AS item", "pos + 1 AS rank", "get(scores, pos) AS score");
  }

  /** Brings a table of IDs and their factors to the driver; a Spark job. */
  public static List<Tuple2<Integer, float[]>> collect(Dataset<Row> factors) {
    return Collect.toList(
        InternalRows.external(factors).map(row -> new Tuple2<>(row.getInt(0), floats(row, 1))));
  }

  private static Broadcast<TopItems> shared(Dataset<Row> factors) {
    List<Tuple2<Integer, float[]>> items = collect(factors);
    // The context cleaner frees it with the result.
    return JavaSparkContext.fromSparkContext(factors.sparkSession().sparkContext())
        .broadcast(
            new TopItems(
                items.stream().mapToInt(Tuple2::_1).toArray(),
                items.stream().map(Tuple2::_2).toArray(float[][]::new)));
  }

  private static List<Row> batch(Row first, Iterator<Row> rest) {
    List<Row> batch = new ArrayList<>(List.of(first));
    while (batch.size() < TopItems.BATCH && rest.hasNext()) {
      batch.add(rest.next());
    }
    return batch;
  }

  private static Iterator<Row> lists(
      List<Row> users, TopItems personal, TopItems popular, int length) {
    List<TopItems.Ranking> all = new ArrayList<>();
    List<TopItems.Ranking> known = new ArrayList<>();
    List<TopItems.Ranking> unknown = new ArrayList<>();
    for (Row user : users) {
      int[] seen =
          user.isNullAt(1)
              ? new int[0]
              : user.<Integer>getList(1).stream().mapToInt(item -> item).toArray();
      TopItems.Ranking list =
          user.isNullAt(2)
              ? popular.ranking(FACTOR_OF_POPULARITY, seen, length)
              : personal.ranking(floats(user, 2), seen, length);
      all.add(list);
      (user.isNullAt(2) ? unknown : known).add(list);
    }
    personal.fill(known);
    popular.fill(unknown);
    return IntStream.range(0, all.size())
        .mapToObj(
            u ->
                RowFactory.create(
                    users.get(u).get(0),
                    all.get(u).items(),
                    users.get(u).isNullAt(2) ? null : all.get(u).scores()))
        .iterator();
  }

  private static float[] floats(Row row, int field) {
    List<Float> values = row.getList(field);
    float[] floats = new float[values.size()];
    for (int f = 0; f < floats.length; f++) {
      floats[f] = values.get(f);
    }
    return floats;
  }
}
