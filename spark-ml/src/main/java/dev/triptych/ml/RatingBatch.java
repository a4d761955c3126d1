package dev.triptych.ml;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.FactorizationMachine;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Request;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.data.RatingsLoader;
import dev.triptych.spark.data.SummarizedData;
import dev.triptych.spark.model.MllibModels;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.LongStream;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/** A batch of ratings as rows with two features, the user and the item. */
final class RatingBatch implements LearnerBatch {
  /** A user's key is the unsigned ID, and an item's is this much more. */
  private static final long FIRST_ITEM = 1L << Integer.SIZE;

  private final ALS als;
  private final Dataset<?> dataset;
  private long[] keys = {};
  private @Nullable SummarizedData data;
  private @Nullable DatasetStatistics statistics;

  RatingBatch(ALS als, Dataset<?> dataset) {
    this.als = als;
    this.dataset = dataset;
  }

  @Override
  public DatasetStatistics statistics() {
    if (statistics == null) {
      Dataset<Row> table = RatingFits.ratings(als, dataset).persist();
      try {
        statistics = read(table);
      } catch (InvalidInputException e) {
        InvalidRatings.report(als, dataset);
        throw e;
      } finally {
        table.unpersist();
      }
    }
    return statistics;
  }

  private DatasetStatistics read(Dataset<Row> table) {
    long numRows = table.count();
    DataProfile profile = new DataProfile(1);
    if (numRows > 0) {
      int slots = dataset.sparkSession().sparkContext().defaultParallelism();
      int workers =
          (int) Math.min(numRows, als.isDefined(als.numWorkers()) ? als.getNumWorkers() : slots);
      Ratings ratings =
          RatingsLoader.load(table, LoadOptions.of(workers, als.getSeed(), LabelKind.REAL));
      data = SummarizedData.of(ratings.data(), "ratings");
      data = data.profiled(DataSummary.Statistics.ALL);
      profile = Objects.requireNonNull(data.summary().profile());
      keys =
          LongStream.concat(
                  Arrays.stream(ratings.users()).mapToLong(Integer::toUnsignedLong),
                  Arrays.stream(ratings.items())
                      .mapToLong(id -> FIRST_ITEM + Integer.toUnsignedLong(id)))
              .toArray();
    }
    return new DatasetStatistics(
        0, Objects.requireNonNull(profile.features()), profile.labels(), new double[0]);
  }

  @Override
  public long[] keys(int[] required) {
    return keys;
  }

  @Override
  public SummarizedData assign(Request request, Model model) {
    return Objects.requireNonNull(data);
  }

  /** Returns MLlib's model of the weights of these ascending keys. */
  static ALSModel model(String uid, int rank, long[] keys, double[] weights, SparkSession spark) {
    int[] users =
        Arrays.stream(keys).filter(key -> key < FIRST_ITEM).mapToInt(key -> (int) key).toArray();
    int[] items =
        Arrays.stream(keys).filter(key -> key >= FIRST_ITEM).mapToInt(key -> (int) key).toArray();
    double mean = weights[weights.length - 1];
    FactorizationMachine model =
        FactorizationMachine.ofRatings(users.length, items.length, rank, true, mean, 1);
    return MllibModels.als(uid, model, weights, users, items, spark);
  }

  @Override
  public void close() {
    if (data != null) {
      data.data().unpersist();
    }
  }
}
