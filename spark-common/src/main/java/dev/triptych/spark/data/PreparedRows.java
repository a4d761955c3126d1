package dev.triptych.spark.data;

import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.conditioning.Outliers;
import dev.triptych.core.data.EqualRows;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.data.RatingRows;
import dev.triptych.core.data.RatingSplit;
import dev.triptych.core.metrics.LabelSums;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Standardizable;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.Preparation;
import dev.triptych.core.plan.Safeguards;
import dev.triptych.spark.rdd.Shared;
import dev.triptych.spark.read.ReadFailure;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;

/**
 * Takes assigned rows to the form in which runs read them: summarizes, splits, transforms and
 * caches them. It owns every cache that this fills. Internal; not thread-safe.
 *
 * <p>A copy may replace the input's cache, unless its caller {@code keepsInput} for other runs.
 */
public final class PreparedRows implements AutoCloseable {
  /** Typical bytes per stored value in column order. */
  private static final int COLUMN_ORDER_BYTES = 3;

  private final Model model;
  private final long seed;
  private final List<Runnable> releases = new ArrayList<>();
  private final Map<ColumnPartitions.Request, ColumnPartitions> columns = new HashMap<>();
  private TrainingData input;
  private @Nullable List<LabelSums> labels;
  private @Nullable Boolean hasCopies;

  /** The training rows and any validation rows of a split; neither is cached yet. */
  public record Split(
      TrainingData training, @Nullable JavaRDD<ExampleBlock> validation, Safeguards.Split kind) {}

  /** Runs no Spark job. The seed chooses the held-out rows. */
  public PreparedRows(TrainingData input, Model model, long seed) {
    this.input = input;
    this.model = model;
    this.seed = seed;
  }

  /** Returns all rows, with what is known about them so far. */
  public TrainingData input() {
    return input;
  }

  /** Collects the input's profile in a Spark job, unless it has one. */
  public void profile(DataSummary.Statistics wanted) {
    input = input.profiled(wanted);
  }

  /** Sums the labels in a Spark job, after which a split can be stratified. */
  public LabelSums labels(boolean keepsInput) {
    if (labels == null) {
      WorkerBlocks source = input.rows;
      // A split reads the rows twice more, which must not repeat a shuffle.
      boolean cachesShuffle = !keepsInput && source.uncachedBytes > 0 && !input.isInPlace();
      if (cachesShuffle) {
        input = owned(input.with(source.copy(source.uncachedBytes)));
      }
      labels = ReadFailure.unwrapped(() -> Strata.labels(input.rows, model.labelKind()));
      if (cachesShuffle) {
        source.release();
      }
    }
    return labels.stream().reduce(new LabelSums(model.labelKind()), LabelSums::merge);
  }

  private ExampleBlock sample() {
    input = ReadFailure.unwrapped(input::sampled);
    return Objects.requireNonNull(input.summary().sample());
  }

  /** Returns true if rows were copied; see {@link EqualRows}. The first call runs Spark jobs. */
  public boolean hasCopies() {
    if (hasCopies == null) {
      EqualRows equal = new EqualRows(sample());
      long[] counts = input.summarize(equal::count, PreparedRows::sum, 1 << 15);
      hasCopies = equal.areCopies(counts, input.numRows());
    }
    return hasCopies;
  }

  private static long[] sum(long[] a, long[] b) {
    Arrays.setAll(a, k -> a[k] + b[k]);
    return a;
  }

  /**
   * Returns null if the features have no outliers; may run Spark jobs. Rows in place are not
   * examined, because their sample would depend on the input's partitions.
   */
  public @Nullable Outliers outliers(boolean keepsInput) {
    FeatureStatistics features = Objects.requireNonNull(input.summary().profile()).features();
    if (features == null
        || input.isInPlace()
        || !(model instanceof Standardizable scaled)
        || IntStream.range(0, features.numFeatures()).allMatch(features::isIndicator)) {
      return null;
    }
    if (input.summary().sample() == null && input.rows.preparedCopies == null) {
      labels(keepsInput); // Caches the shuffled rows, which the sample would otherwise repeat.
    }
    return Outliers.find(scaled.outlierShare(), features, sample());
  }

  /** Returns a view of rows with their outliers limited. */
  public JavaRDD<ExampleBlock> limited(JavaRDD<ExampleBlock> blocks, Outliers outliers) {
    Shared<Outliers> shared = new Shared<>(blocks.context(), outliers, outliers.numFeatures());
    return blocks.map(block -> shared.get().apply(block));
  }

  /**
   * Holds out about this many examples, which may be none. Only a grouped split runs a job.
   *
   * @param kind a random one needs no {@link #labels}
   */
  public Split holdOut(long count, Safeguards.Split kind) {
    if (count == 0) {
      return new Split(input, null, kind);
    } else if (ModelFamily.of(model).rows().hasExampleInEachValue()) {
      return holdOutRatings(input, count, seed);
    }
    GroupSplit groups =
        kind == Safeguards.Split.GROUPED
            ? GroupSplit.of(input.rows, count, labels(true), seed)
            : null;
    if (groups != null) {
      return split(groups.part(input.rows, false), groups.part(input.rows, true), kind);
    }
    boolean isRandom = kind == Safeguards.Split.RANDOM;
    RowSplit split =
        RowSplit.of(
            input.rows.layout, count, isRandom ? null : Objects.requireNonNull(labels), seed);
    return split(
        split.part(input.rows, false),
        split.part(input.rows, true),
        isRandom ? kind : Safeguards.Split.STRATIFIED);
  }

  private Split split(WorkerBlocks rest, WorkerBlocks heldOut, Safeguards.Split kind) {
    long numRows = Arrays.stream(rest.layout.rowsPerPartition()).sum();
    long numStored =
        Math.round((double) input.numStored() * (double) numRows / (double) input.numRows());
    return new Split(remaining(input, rest, numStored), heldOut.byWorker, kind);
  }

  /** Holds out single ratings of {@link RatingRows}, whose rows all remain. */
  static Split holdOutRatings(TrainingData all, long count, long seed) {
    RatingSplit split =
        RatingSplit.of((double) count / (double) all.numStored(), (int) all.numRows(), seed);
    return new Split(
        remaining(all, all.rows.view(split::training), all.numStored() - count),
        // In one task per worker, so that its blocks are cached on one executor.
        all.blocks()
            .filter(block -> block.label(0) < split.numUsers())
            .map(block -> RatingRows.withContext(split.training(block), split.heldOut(block))),
        Safeguards.Split.RANDOM);
  }

  private static TrainingData remaining(TrainingData all, WorkerBlocks rest, long numStored) {
    long numBytes =
        all.rows.uncachedBytes > 0 ? all.rows.uncachedBytes : TrainingData.bytesOf(all.numStored());
    return all.withView(rest, numStored, all.meanSquaredNorm(), numBytes);
  }

  /** Returns validation or test rows in the variables of a run, cached by their first job. */
  public JavaRDD<ExampleBlock> heldOut(JavaRDD<ExampleBlock> blocks, FeatureTransform transform) {
    Shared<FeatureTransform.Rows> change =
        new Shared<>(blocks.context(), transform.rows(), input.numFeatures());
    Model trained = model;
    JavaRDD<ExampleBlock> cached =
        blocks
            .map(block -> ModelFamily.of(trained).rows().forValidation(change.get().apply(block)))
            .filter(block -> block.numRows() > 0)
            .setName("validation set")
            .persist(StorageLevel.MEMORY_AND_DISK());
    releases.add(() -> cached.unpersist(false));
    return cached;
  }

  /**
   * Transforms and caches the input, or its training part, as planned. Reuses the copy of another
   * fit on the same rows.
   */
  public TrainingData prepare(
      TrainingData data, Preparation preparation, boolean withSample, boolean keepsInput) {
    Supplier<TrainingData> copy = () -> copy(data, preparation, withSample, !keepsInput);
    PreparedCache.Access copies = data.rows.preparedCopies;
    if (copies == null) {
      TrainingData own = copy.get();
      return own.rows == input.rows ? own : owned(own);
    }
    PreparedCache.Copy shared = copies.acquire(preparation, withSample, copy);
    releases.add(shared::release);
    DataSummary seen = shared.data.summary();
    return owned(
        shared
            .data
            .with(shared.data.rows.borrowed(), data.summary().layout())
            .withProfile(seen.profile(), seen.sample()));
  }

  private static TrainingData copy(
      TrainingData data, Preparation preparation, boolean withSample, boolean replacesSource) {
    FeatureTransform transform = preparation.transform().value();
    return switch (preparation.storage()) {
      case ROW_ORDER -> inRowOrder(data.transformed(transform), withSample, replacesSource);
      case COLUMN_ORDER -> inColumnOrder(data.transformed(transform), withSample, replacesSource);
      case SCALED_ON_READ -> {
        TrainingData unscaled = inRowOrder(data, true, replacesSource);
        TrainingData view = unscaled.transformed(transform);
        ExampleBlock sample = Objects.requireNonNull(unscaled.summary().sample());
        yield view.withProfile(view.summary().profile(), transform.rows().apply(sample));
      }
    };
  }

  private static TrainingData inRowOrder(
      TrainingData data, boolean withSample, boolean replacesSource) {
    if (data.rows.uncachedBytes == 0) {
      return withSample ? data.sampled() : data;
    }
    return replacesSource && data.isInPlace() && !withSample
        ? data.with(data.rows.replaceStorage(TrainingData.bytesOf(data.numStored())))
        : data.cached(DataSummary.Statistics.NONE, withSample, replacesSource);
  }

  /** Returns a cached copy in column order, which the caller must release; Spark jobs. */
  public static TrainingData inColumnOrder(TrainingData data) {
    return inColumnOrder(data, false, false);
  }

  /** Computes the feature statistics first, because rows are slow to read afterward. */
  private static TrainingData inColumnOrder(
      TrainingData data, boolean withSample, boolean replacesSource) {
    DataProfile profile =
        new DataProfile(
            Objects.requireNonNull(data.summary().profile()).labels(), data.featureStatistics());
    long[] rows = data.rows.layout.rowsPerPartition();
    double valuesPerRow = data.summary().valuesPerRow();
    WorkerBlocks view =
        data.rows.view(
            (p, members) -> new ColumnBlocks(members.get(0).iterator(), rows[p] * valuesPerRow),
            rows);
    long numBytes = COLUMN_ORDER_BYTES * data.numStored();
    boolean mayDefer = replacesSource && data.isInPlace() && !withSample;
    WorkerBlocks copy = mayDefer ? view.replaceStorage(numBytes) : view.filledCopy(numBytes);
    if (replacesSource && !mayDefer) {
      data.release();
    }
    return data.with(copy).withProfile(profile, null);
  }

  /** Partitions prepared rows by column, once for all runs. */
  public ColumnPartitions columns(ColumnPartitions.Request request) {
    return columns.computeIfAbsent(request, ColumnPartitions::new);
  }

  private TrainingData owned(TrainingData copy) {
    releases.add(copy::release);
    return copy;
  }

  @Override
  public void close() {
    releases.forEach(Runnable::run);
    releases.clear();
    columns.values().forEach(ColumnPartitions::close);
  }
}
