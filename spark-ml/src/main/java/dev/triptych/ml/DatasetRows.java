package dev.triptych.ml;

import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.lit;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.data.LabelReader;
import dev.triptych.core.data.LabelRule;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.Model;
import dev.triptych.ml.DatasetStatistics.BlockSummary;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.TrainingData;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.ml.PredictorParams;
import org.apache.spark.ml.classification.Classifier;
import org.apache.spark.ml.feature.Instance;
import org.apache.spark.ml.linalg.DenseVector;
import org.apache.spark.ml.linalg.SparseVector;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.param.shared.HasStandardization;
import org.apache.spark.ml.param.shared.HasWeightCol;
import org.apache.spark.ml.regression.GeneralizedLinearRegression;
import org.apache.spark.ml.util.DatasetUtils$;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import scala.Option;
import scala.Predef;

/**
 * The labelled, weighted rows of a {@code Dataset}, read once and kept by Spark while this is open:
 * one block for each partition. Where labels, weights or vectors look odd, MLlib itself reads them,
 * so that they are reported in its words.
 */
public final class DatasetRows implements AutoCloseable {
  /** Weights of more features do not fit the cache of a processor's core. */
  private static final int MOST_FEATURES_IN_CACHE = 1 << 16;

  private static final double DENSE_ABOVE = 0.5;

  /** Multiplications that take no longer than starting a Spark job. */
  private static final double WORK_OF_A_SHORT_PASS = 1e7;

  /** Those of a pass in one process that is not worth dealing the rows anew. */
  private static final double WORK_OF_A_SHORT_LOCAL_PASS = 2e6;

  /** The largest share of the rows that a worker may have, where 1 is an even one. */
  private static final double LARGEST_SHARE = 1.5;

  /** What logistic losses call the classes 0 and 1. */
  private static final Map<Double, Double> SIGNS = Map.of(0.0, -1.0, 1.0, 1.0);

  /** Stands for a row that MLlib would refuse. */
  private static final Instance ODD = new Instance(Double.NaN, 1, Vectors.zeros(0));

  private final ModeParams<?> params;
  private final Supplier<JavaRDD<Instance>> checked;
  private JavaRDD<ExampleBlock> blocks;
  private int @Nullable [] columns;
  private @Nullable DatasetStatistics statistics;
  private @Nullable TrainingData training;

  private DatasetRows(
      ModeParams<?> params, JavaRDD<Instance> rows, Supplier<JavaRDD<Instance>> checked) {
    this.params = params;
    this.checked = checked;
    this.blocks = packed(rows);
  }

  /**
   * Reads the columns that the estimator names. Rows of weight 0 are left out.
   *
   * @param numClasses how many classes the labels may have; null when the labels show it, or are
   *     numbers
   */
  public static <E extends PredictorParams & ModeParams<?>> DatasetRows of(
      E estimator, Dataset<?> dataset, @Nullable Integer numClasses) {
    Column weight =
        estimator instanceof HasWeightCol weighted
                && weighted.isDefined(weighted.weightCol())
                && !weighted.getWeightCol().isEmpty()
            ? col(weighted.getWeightCol()).cast("double")
            : lit(1.0);
    double largest =
        !(estimator instanceof Classifier)
            ? Double.POSITIVE_INFINITY
            : numClasses == null ? Integer.MAX_VALUE - 1 : numClasses - 1;
    JavaRDD<Instance> rows =
        dataset
            .select(
                col(estimator.getLabelCol()).cast("double"),
                weight,
                col(estimator.getFeaturesCol()))
            .toJavaRDD()
            .map(row -> isSound(row, largest) ? instance(row) : ODD);
    return new DatasetRows(
        estimator,
        rows,
        () ->
            DatasetUtils$.MODULE$
                .extractInstances(estimator, dataset, Option.apply(numClasses))
                .toJavaRDD());
  }

  private static Instance instance(Row row) {
    return new Instance(row.getDouble(0), row.getDouble(1), row.getAs(2));
  }

  /**
   * Whether MLlib takes the row; its own checks take longer than reading it.
   *
   * @param largestClass infinite where labels are numbers
   */
  private static boolean isSound(Row row, double largestClass) {
    if (row.isNullAt(0) || row.isNullAt(1) || row.isNullAt(2)) {
      return false;
    }
    double label = row.getDouble(0);
    boolean isClass = label >= 0 && label <= largestClass && label == Math.rint(label);
    if (Double.isInfinite(largestClass) ? !Double.isFinite(label) : !isClass) {
      return false;
    }
    double weight = row.getDouble(1);
    Vector features = row.getAs(2);
    double[] values =
        features instanceof DenseVector dense ? dense.values() : ((SparseVector) features).values();
    double zero = 0; // not a number as soon as a value is none, or infinite
    for (double value : values) {
      zero += 0 * value;
    }
    return weight >= 0 && Double.isFinite(weight) && zero == 0;
  }

  private JavaRDD<ExampleBlock> packed(JavaRDD<Instance> rows) {
    return rows.filter(row -> row.weight() != 0)
        .coalesce(rows.context().defaultParallelism())
        .mapPartitions(DatasetRows::pack)
        .setName("examples of " + params.uid())
        .persist(StorageLevel.MEMORY_AND_DISK());
  }

  private static Iterator<ExampleBlock> pack(Iterator<Instance> rows) {
    BlockBuilder builder = null;
    while (rows.hasNext()) {
      Instance row = rows.next();
      if (Double.isNaN(row.label())) {
        return List.of(BlockSummary.ODD).iterator();
      }
      if (builder == null) {
        builder = new BlockBuilder(row.features().size());
      }
      requireSize(builder.numFeatures(), row.features().size());
      add(builder, row);
    }
    if (builder == null) {
      return List.of(ExampleBlock.empty(0)).iterator();
    }
    ExampleBlock block = builder.build();
    boolean isFull = block.numStored() > DENSE_ABOVE * block.numRows() * block.numFeatures();
    return List.of(isFull && !block.isDense() ? block.toDense() : block).iterator();
  }

  /** Zeros are not stored, unless most of a dense row is something else. */
  private static void add(BlockBuilder builder, Instance row) {
    Vector features = row.features();
    if (features instanceof DenseVector dense
        && features.numNonzeros() > DENSE_ABOVE * dense.size()) {
      builder.addDense(row.label(), dense.values());
    } else {
      SparseVector sparse =
          features instanceof SparseVector vector && hasNoZeros(vector.values())
              ? vector
              : features.toSparse();
      builder.addSparse(row.label(), sparse.indices(), sparse.values(), sparse.indices().length);
    }
    builder.weigh(row.weight());
  }

  private static boolean hasNoZeros(double[] values) {
    for (double value : values) {
      if (value == 0) {
        return false;
      }
    }
    return true;
  }

  /** In MLlib's words. */
  private static void requireSize(int expected, int size) {
    Predef.require(
        size == expected,
        () ->
            "Dimensions mismatch when adding new sample. Expecting %d but got %d."
                .formatted(expected, size));
  }

  /**
   * Looks at all rows, when asked for the first time.
   *
   * @throws IllegalArgumentException if there are none, in MLlib's words
   */
  public DatasetStatistics statistics() {
    if (statistics == null) {
      statistics = look();
    }
    return statistics;
  }

  private DatasetStatistics look() {
    boolean haveClasses = params instanceof Classifier;
    List<BlockSummary> parts = BlockSummary.of(blocks, haveClasses);
    if (parts.stream().anyMatch(part -> part.isOdd)) {
      blocks.unpersist(false);
      blocks = packed(checked.get());
      parts = BlockSummary.of(blocks, haveClasses);
    }
    FeatureStatistics labels = new FeatureStatistics(1);
    long numStored = 0;
    int numFeatures = 0;
    double[] classWeights = new double[0];
    for (BlockSummary part : parts) {
      if (part.labels.numRows() == 0) {
        continue;
      }
      if (numFeatures > 0) {
        requireSize(numFeatures, part.numFeatures);
      }
      numFeatures = part.numFeatures;
      numStored += part.numStored;
      labels.merge(part.labels);
      double[] sum =
          Arrays.copyOf(classWeights, Math.max(classWeights.length, part.classWeights.length));
      for (int k = 0; k < part.classWeights.length; k++) {
        sum[k] += part.classWeights[k];
      }
      classWeights = sum;
    }
    Predef.require(labels.numRows() > 0, () -> "Nothing has been added to this summarizer.");
    FeatureStatistics features = BlockSummary.featuresOf(parts);
    if (numFeatures > MOST_FEATURES_IN_CACHE
        && isLinear()
        && isForLbfgs()
        && numStored < labels.numRows() * (double) numFeatures) {
      int[] stored = dropAbsent(numFeatures);
      if (parts.stream().allMatch(part -> part.hasOnlyOnes)) {
        features = FeatureStatistics.ofOnes(labels.numRows(), stored);
      }
    }
    if (features == null) {
      features = DataLoader.statistics(blocks, columns == null ? numFeatures : columns.length);
    }
    return new DatasetStatistics(
        numFeatures,
        features,
        labels,
        classWeights,
        parts.stream().mapToLong(part -> part.labels.numRows()).toArray(),
        numStored);
  }

  /** Leaves out features that never occur; how many rows store each of the others. */
  private int[] dropAbsent(int numFeatures) {
    int[] counts =
        blocks
            .map(
                block -> {
                  int[] own = new int[numFeatures];
                  block.countStored(own);
                  return own;
                })
            .treeReduce(DatasetRows::added);
    int[] occurring = IntStream.range(0, numFeatures).filter(j -> counts[j] > 0).toArray();
    int numColumns = occurring.length;
    int[] columnOf = new int[numFeatures];
    for (int k = 0; k < numColumns; k++) {
      columnOf[occurring[k]] = k;
    }
    Broadcast<int[]> shared =
        JavaSparkContext.fromSparkContext(blocks.context()).broadcast(columnOf);
    JavaRDD<ExampleBlock> all = blocks;
    blocks =
        all.map(
                block ->
                    block.numRows() == 0 ? block : block.renumbered(shared.value(), numColumns))
            .persist(StorageLevel.MEMORY_AND_DISK());
    blocks.count();
    all.unpersist(false);
    columns = occurring;
    return Arrays.stream(occurring).map(j -> counts[j]).toArray();
  }

  private static int[] added(int[] a, int[] b) {
    for (int j = 0; j < a.length; j++) {
      a[j] += b[j];
    }
    return a;
  }

  /**
   * The features behind the columns in which rows are kept and trained, null where column j is
   * feature j. Others never occur.
   */
  int @Nullable [] columns() {
    return columns;
  }

  /**
   * The rows as training wants them: weights scaled to a mean of 1, classes 0 and 1 as −1 and +1
   * where the model wants those. L-BFGS takes them where they lie, if they lie evenly; other
   * algorithms need them shuffled. There are as many workers as the params say, else as Spark runs
   * side by side, at most one for each row.
   *
   * @param factors what the values of a column are multiplied with
   * @throws InvalidInputException if a label is none for the model
   */
  TrainingData deal(double[] factors, Model model) {
    DatasetStatistics seen = statistics();
    LabelKind kind = model.labelKind();
    LabelRule labels = new LabelRule(kind, kind == LabelKind.BINARY ? SIGNS : Map.of());
    double weightScale = seen.numRows() / seen.labels().weightSum();
    boolean isScaled = Arrays.stream(factors).anyMatch(factor -> factor != 1);
    int numColumns = factors.length;
    boolean isWide = columns != null;
    double[] shared = isScaled ? factors : new double[0];
    JavaRDD<ExampleBlock> ready =
        blocks.map(
            block -> {
              if (block.numRows() == 0) {
                return ExampleBlock.empty(numColumns);
              }
              ExampleBlock labelled = withLabels(block, new LabelReader(labels));
              ExampleBlock scaled = isScaled ? labelled.scaleColumns(shared) : labelled;
              ExampleBlock weighted =
                  scaled.hasWeights() ? scaled.scaleWeights(weightScale) : scaled;
              return isWide ? weighted.withColumnOrder() : weighted;
            });
    int numWorkers = numWorkers(seen, model);
    FeatureStatistics features = isScaled ? seen.features().scaled(factors) : seen.features();
    training =
        isForLbfgs() && lieEvenly(seen, numWorkers)
            ? DataLoader.inPlace(ready, features, seen.rowsPerBlock(), seen.numStored())
            : DataLoader.fromRdd(
                    ready,
                    LoadOptions.of(numWorkers, params.getSeed(), kind).withNumFeatures(numColumns))
                .withStatistics(features);
    return training;
  }

  /** Whether weights of features that never occur are 0. */
  private boolean isLinear() {
    return params instanceof HasStandardization || params instanceof GeneralizedLinearRegression;
  }

  private boolean isForLbfgs() {
    return params.getMode().equals("sync") && params.getSyncAlgorithm().equals("lbfgs");
  }

  private int numWorkers(DatasetStatistics seen, Model model) {
    if (params.isDefined(params.numWorkers())) {
      return params.getNumWorkers();
    }
    boolean isLocal = blocks.context().isLocal();
    double work = (double) seen.numStored() * model.parametersPerFeature();
    if (isForLbfgs() && work < (isLocal ? WORK_OF_A_SHORT_LOCAL_PASS : WORK_OF_A_SHORT_PASS)) {
      return isLocal ? seen.rowsPerBlock().length : 1;
    }
    return (int) Math.min(seen.numRows(), blocks.context().defaultParallelism());
  }

  private static boolean lieEvenly(DatasetStatistics seen, int numWorkers) {
    long most = Arrays.stream(seen.rowsPerBlock()).max().orElse(0);
    return seen.rowsPerBlock().length == numWorkers
        && most <= Math.max(1, LARGEST_SHARE * seen.numRows() / numWorkers);
  }

  private static ExampleBlock withLabels(ExampleBlock block, LabelReader labels) {
    double[] read = new double[block.numRows()];
    for (int row = 0; row < read.length; row++) {
      double label = block.label(row);
      read[row] = labels.read(label);
      if (Double.isNaN(read[row])) {
        throw new InvalidInputException(labels.expected(label) + ", got " + label);
      }
    }
    return block.withLabels(read);
  }

  /** Lets Spark forget the rows. */
  @Override
  public void close() {
    blocks.unpersist(false);
    if (training != null) {
      training.unpersist();
    }
  }
}
