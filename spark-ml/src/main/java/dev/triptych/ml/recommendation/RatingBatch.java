package dev.triptych.ml.recommendation;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.incremental.BatchProblem;
import dev.triptych.core.incremental.IncrementalPlan;
import dev.triptych.core.incremental.Inheritance;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Request;
import dev.triptych.ml.DatasetStatistics;
import dev.triptych.ml.Incremental;
import dev.triptych.ml.LearnerBatch;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.data.Scale;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.rdd.Shared;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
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
  // Of the columns of the data as it was read, and of those of the statistics.
  private long[] readKeys = {};
  private long[] keys = {};
  private @Nullable TrainingData data;
  private @Nullable DatasetStatistics statistics;

  private RatingBatch(ALS als, Dataset<?> dataset) {
    this.als = als;
    this.dataset = dataset;
  }

  /** Describes a factorization of explicit ratings with biases. */
  static Incremental.Learnable learnable(ALS als) {
    Model model =
        new FactorizationMachine(
            new SquaredLoss(), 1, als.getRank(), IncrementalPlan.RATING_FACTOR_SCALE);
    WeightDecay decay = new WeightDecay(als.getRegParam(), als.getRegParam());
    return new Incremental.Learnable(
        (batch, folder) -> new RatingBatch(als, batch),
        numClasses -> model,
        new BatchProblem.Penalty(
            labels -> new Regularizer(0, 0),
            false,
            als.isSet(als.regParam()) ? labels -> decay : null),
        (trained, weights, keys, folder) -> model(als, keys, weights),
        null);
  }

  /**
   * Returns the users and items of a model by their keys. The mean of the users' biases becomes the
   * intercept.
   */
  static Inheritance inheritance(ALS als, ALSModel model) {
    Factors known =
        InitialRatings.read(als, model).as(RatingLoss.withBiases(0, 1, 0), als.getRank());
    int width = als.getRank() + 1;
    float[] users = known.users().weights();
    double mean =
        IntStream.range(0, users.length / width)
            .mapToDouble(k -> users[(k + 1) * width - 1])
            .average()
            .orElse(0);
    long[] keys =
        LongStream.concat(
                Arrays.stream(known.users().ids()).mapToLong(Integer::toUnsignedLong),
                Arrays.stream(known.items().ids())
                    .mapToLong(id -> FIRST_ITEM + Integer.toUnsignedLong(id)))
            .toArray();
    long[] sorted = Arrays.stream(keys).sorted().toArray();
    double[] weights = new double[keys.length * width + 1];
    for (int k = 0; k < keys.length; k++) {
      boolean isUser = keys[k] < FIRST_ITEM;
      float[] side = isUser ? users : known.items().weights();
      int from = k * width - (isUser ? 0 : users.length);
      int to = Arrays.binarySearch(sorted, keys[k]) * width;
      weights[to] = side[from + width - 1] - (isUser ? mean : 0);
      for (int f = 1; f < width; f++) {
        weights[to + f] = side[from + f - 1];
      }
    }
    weights[weights.length - 1] = mean;
    return new Inheritance(0, sorted, weights);
  }

  @Override
  public DatasetStatistics statistics() {
    if (statistics == null) {
      Dataset<Row> table = als.ratings(dataset);
      boolean isCallersCache = table.storageLevel().isValid(); // Spark finds caches by query plan.
      if (!isCallersCache) {
        table.persist();
      }
      try {
        statistics = read(table);
      } catch (InvalidInputException e) {
        RatingFits.reportInvalid(als, dataset);
        throw e;
      } finally {
        if (!isCallersCache) {
          table.unpersist();
        }
      }
    }
    return statistics;
  }

  private DatasetStatistics read(Dataset<Row> table) {
    long numRows = table.count();
    DataProfile profile = new DataProfile(1);
    if (numRows > 0) {
      Ratings ratings = Ratings.load(table, null, options(numRows));
      data = ratings.data().asGiven("ratings").profiled(DataSummary.Statistics.ALL);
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
    int workers = als.isDefined(als.numWorkers()) ? als.getNumWorkers() : slots;
    return LoadOptions.of((int) Math.min(numRows, workers), als.getSeed(), LabelKind.REAL);
  }

  @Override
  public JavaRDD<ExampleBlock> blocks() {
    return Objects.requireNonNull(data).blocks();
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
  public TrainingData assign(Request request, Model model, ExampleBlock replayed) {
    TrainingData read = Objects.requireNonNull(data);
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
    data = DataLoader.fromRdd(all, options).asGiven("ratings");
    read.unpersist();
    return data.profiled(DataSummary.Statistics.ALL);
  }

  /** Returns MLlib's model of the weights of these ascending keys. */
  private static ALSModel model(ALS als, long[] keys, double[] weights) {
    int[] users =
        Arrays.stream(keys).filter(key -> key < FIRST_ITEM).mapToInt(key -> (int) key).toArray();
    int[] items =
        Arrays.stream(keys).filter(key -> key >= FIRST_ITEM).mapToInt(key -> (int) key).toArray();
    double mean = weights[weights.length - 1];
    FactorizationMachine model =
        FactorizationMachine.ofRatings(users.length, items.length, als.getRank(), true, mean, 1);
    return Factors.of(model, weights, users, items).model(als.uid(), SparkSession.active());
  }

  @Override
  public void close() {
    if (data != null) {
      data.unpersist();
    }
  }
}
