package dev.triptych.ml;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Request;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.data.RatingsLoader;
import dev.triptych.spark.data.Scale;
import dev.triptych.spark.data.SummarizedData;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.model.MllibModels;
import dev.triptych.spark.rdd.Shared;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.LongStream;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.recommendation.ALS;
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
  private final ModeParams<?> params;
  private final Dataset<?> dataset;
  // Of the columns of the data as it was read, and of those of the statistics.
  private long[] readKeys = {};
  private long[] keys = {};
  private @Nullable SummarizedData data;
  private @Nullable DatasetStatistics statistics;

  RatingBatch(ModeParams<?> params, Dataset<?> dataset) {
    this.als = (ALS) params;
    this.params = params;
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
      Ratings ratings = RatingsLoader.load(table, options(numRows));
      data = SummarizedData.of(ratings.data(), "ratings");
      data = data.profiled(DataSummary.Statistics.ALL);
      profile = Objects.requireNonNull(data.summary().profile());
      keys =
          LongStream.concat(
                  Arrays.stream(ratings.users()).mapToLong(Integer::toUnsignedLong),
                  Arrays.stream(ratings.items())
                      .mapToLong(id -> FIRST_ITEM + Integer.toUnsignedLong(id)))
              .toArray();
      readKeys = keys;
    }
    return new DatasetStatistics(
        0, Objects.requireNonNull(profile.features()), profile.labels(), new double[0]);
  }

  private LoadOptions options(long numRows) {
    int slots = dataset.sparkSession().sparkContext().defaultParallelism();
    int workers = params.isDefined(params.numWorkers()) ? params.getNumWorkers() : slots;
    return LoadOptions.of((int) Math.min(numRows, workers), als.getSeed(), LabelKind.REAL);
  }

  @Override
  public JavaRDD<ExampleBlock> blocks() {
    return Objects.requireNonNull(data).data().blocks();
  }

  @Override
  public long keyOf(int column) {
    return readKeys[column];
  }

  @Override
  public long[] keys(long[] required) {
    DatasetStatistics seen = statistics();
    long[] all =
        LongStream.concat(Arrays.stream(keys), Arrays.stream(required))
            .sorted()
            .distinct()
            .toArray();
    FeatureStatistics features =
        seen.features().renumbered(j -> Arrays.binarySearch(all, keys[j]), all.length);
    statistics = new DatasetStatistics(0, features, seen.labels(), seen.classWeights());
    keys = all;
    return all;
  }

  @Override
  public SummarizedData assign(Request request, Model model, ExampleBlock replayed) {
    TrainingData read = Objects.requireNonNull(data).data();
    if (replayed.numRows() == 0 && Arrays.equals(keys, readKeys)) {
      return data;
    }
    SparkContext spark = dataset.sparkSession().sparkContext();
    int width = keys.length;
    int[] positions =
        Arrays.stream(readKeys).mapToInt(key -> Arrays.binarySearch(keys, key)).toArray();
    Shared<int[]> columnOf = new Shared<>(spark, positions, width);
    FeatureStatistics labels = statistics().plus(replayed).labels();
    double scale = (double) labels.numRows() / labels.weightSum();
    JavaRDD<ExampleBlock> all =
        read.blocks()
            .map(
                block ->
                    block.withLayout(block.numFeatures(), false).renumbered(columnOf.get(), width))
            .union(LearnerBatch.distributed(replayed, spark))
            .map(block -> block.scaleWeights(scale));
    LoadOptions options = options(labels.numRows()).withNumFeatures(width).withScale(Scale.NONE);
    data = SummarizedData.of(DataLoader.fromRdd(all, options), "ratings");
    read.unpersist();
    return data.profiled(DataSummary.Statistics.ALL);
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
