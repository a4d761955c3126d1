package dev.triptych.spark.data;

import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.conditioning.RowSplitting;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.data.RatingRows;
import dev.triptych.core.data.RatingSplit;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.DataSummary.Statistics;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.Preparation;
import dev.triptych.spark.rdd.Shared;
import java.util.Arrays;
import java.util.Objects;
import org.apache.spark.api.java.JavaRDD;
import org.jspecify.annotations.Nullable;

/**
 * Training data with what the planner knows about it. The Spark job that fills a cache also
 * summarizes it.
 *
 * @param uncachedBytes the size of a cache for rows that are still computed on every read; 0 if
 *     they need none
 */
public record SummarizedData(TrainingData data, DataSummary summary, long uncachedBytes) {

  /** Describes cached data without running a job. */
  public static SummarizedData of(TrainingData data, String reason) {
    return of(data, Layout.given(data.numWorkers(), data.isInPlace(), reason), null, null, 0);
  }

  static SummarizedData of(
      TrainingData data,
      Layout layout,
      @Nullable DataProfile profile,
      @Nullable ExampleBlock sample,
      long uncachedBytes) {
    // There are fewer workers than planned if the input has fewer partitions.
    Layout actual =
        new Layout(
            new Choice<>(data.numWorkers(), layout.workers().reason()),
            layout.inPlace(),
            layout.replicas(),
            layout.shufflesInMemory(),
            layout.cacheBytes());
    return new SummarizedData(
        data,
        new DataSummary(
            actual,
            data.numRows(),
            data.numFeatures(),
            data.numStored(),
            data.meanSquaredNorm(),
            profile,
            sample),
        uncachedBytes);
  }

  /** Fills the cache of new blocks, and collects these statistics with a sample. */
  static SummarizedData fill(
      WorkerBlocks blocks, int numFeatures, Layout layout, Statistics wanted) {
    return Caching.fill(
        blocks, () -> summarize(blocks, numFeatures, layout, wanted, wanted != Statistics.NONE));
  }

  private static SummarizedData summarize(
      WorkerBlocks blocks, int numFeatures, Layout layout, Statistics wanted, boolean withSample) {
    RowSummary rows = RowSummary.of(blocks, numFeatures, wanted, withSample);
    long[] rowsPerWorker = blocks.layout.rowsPerWorker();
    TrainingData data =
        TrainingData.of(
            blocks.toJavaRDD(),
            numFeatures,
            rowsPerWorker,
            rows.numStored,
            rows.squaredNorms / (double) Arrays.stream(rowsPerWorker).sum());
    FeatureStatistics features = rows.features;
    return of(
        data.with(null, features),
        layout,
        wanted == Statistics.NONE ? null : new DataProfile(rows.labels, features),
        withSample ? ExampleBlock.concat(rows.samples) : null,
        0);
  }

  /** Returns other cached rows in the same layout, such as reweighted ones. */
  public SummarizedData with(TrainingData other) {
    return of(other, summary.layout(), null, null, 0);
  }

  /** As above; {@link #holdOut} needs a partition for each worker. */
  public SummarizedData gathered(int numWorkers, boolean mayHoldOut) {
    return gathered(Layout.given(numWorkers, false, "simulated"), mayHoldOut);
  }

  /** The same for any layout. */
  public SummarizedData gathered(Layout layout, boolean mayHoldOut) {
    int numWorkers = layout.workers().value();
    return of(
        mayHoldOut ? data.gathered(numWorkers, numWorkers) : data.gathered(numWorkers),
        layout,
        summary.profile(),
        null,
        0);
  }

  /**
   * Returns a copy that its first job caches, if every read of these rows would repeat a shuffle.
   * Otherwise returns this.
   */
  public SummarizedData cachingShuffle() {
    if (uncachedBytes == 0 || data.isInPlace()) {
      return this;
    }
    TrainingData copy =
        TrainingData.of(
            data.grouped().copy(uncachedBytes).toJavaRDD(),
            data.numFeatures(),
            data.rowsPerWorker(),
            data.numStored(),
            data.meanSquaredNorm());
    return withCached(copy.with(data.test(), data.known()), summary.sample());
  }

  /** The training rows and the validation rows of a split; neither is cached yet. */
  public record Split(SummarizedData training, JavaRDD<ExampleBlock> validation) {}

  /** The same with an equal share of each class, if the labels of these rows are given. */
  public Split holdOut(long count, @Nullable PartitionLabels labels, long seed) {
    RowSplit split = RowSplit.of(data.grouped().layout, count, labels, seed);
    WorkerBlocks rest = split.training(data.grouped());
    long[] rowsPerWorker = rest.layout.rowsPerWorker();
    long numStored =
        Math.round(
            (double) data.numStored()
                * (double) Arrays.stream(rowsPerWorker).sum()
                / (double) data.numRows());
    return new Split(
        of(
            TrainingData.of(
                    rest.toJavaRDD(),
                    data.numFeatures(),
                    rowsPerWorker,
                    numStored,
                    data.meanSquaredNorm())
                .with(data.test(), data.known()),
            summary.layout(),
            summary.profile(),
            null,
            uncachedBytes > 0 ? uncachedBytes : TrainingData.ROW_ORDER_BYTES * data.numStored()),
        split.validation(data.grouped()));
  }

  /** The same for about this many ratings in {@link RatingRows}, whose rows all remain. */
  public Split holdOutRatings(long count, long seed) {
    RatingSplit split =
        RatingSplit.of((double) count / (double) data.numStored(), (int) data.numRows(), seed);
    WorkerBlocks all = data.grouped();
    TrainingData rest =
        TrainingData.of(
            all.view(split::training).toJavaRDD(),
            data.numFeatures(),
            data.rowsPerWorker(),
            data.numStored() - count,
            data.meanSquaredNorm());
    return new Split(
        of(
            rest,
            summary.layout(),
            summary.profile(),
            null,
            TrainingData.ROW_ORDER_BYTES * data.numStored()),
        // In one task per worker, so that its blocks are cached on one executor.
        all.toJavaRDD()
            .filter(block -> block.label(0) < split.numUsers())
            .map(block -> RatingRows.withContext(split.training(block), split.heldOut(block))));
  }

  /** Adds a sample of the cached rows, unless there is one. */
  public SummarizedData sampled() {
    return summary.sample() != null
        ? this
        : withCached(
            data,
            summarize(data.grouped(), data.numFeatures(), summary.layout(), Statistics.NONE, true)
                .summary
                .sample());
  }

  /** Adds a profile and a sample, unless there is a profile. */
  public SummarizedData profiled(Statistics wanted) {
    if (summary.profile() != null) {
      return this;
    }
    DataSummary found =
        summarize(data.grouped(), data.numFeatures(), summary.layout(), wanted, true).summary;
    FeatureStatistics known =
        data.known() != null ? data.known() : Objects.requireNonNull(found.profile()).features();
    return of(
        data.with(data.test(), known),
        summary.layout(),
        found.profile(),
        found.sample(),
        uncachedBytes);
  }

  /**
   * Returns a view that transforms the training and test rows whenever they are read. Runs no job.
   */
  public SummarizedData transformed(FeatureTransform transform) {
    FeatureTransform.Rows change = transform.rows();
    if (change.isIdentity() && !transform.splitsRows()) {
      return this;
    }
    DataProfile profile = Objects.requireNonNull(summary.profile());
    FeatureStatistics before = profile.features();
    FeatureStatistics after = before == null ? null : change.apply(before);
    long numStored =
        data.numStored()
            + (before == null || after == null ? 0 : after.numStored() - before.numStored());
    Shared<FeatureTransform.Rows> shared =
        new Shared<>(data.blocks().context(), change, data.numFeatures());
    WorkerBlocks view = data.grouped().view(block -> shared.get().apply(block));
    if (transform.splitsRows()) {
      view = view.withHeavyRowsSplit();
      numStored *= RowSplitting.GROWTH;
    }
    JavaRDD<ExampleBlock> test =
        data.test() == null ? null : data.test().map(block -> shared.get().apply(block));
    return of(
        TrainingData.of(
                view.toJavaRDD(),
                data.numFeatures(),
                view.layout.rowsPerWorker(),
                numStored,
                after == null ? data.meanSquaredNorm() : after.meanSquaredNorm())
            .with(test, after),
        summary.layout(),
        new DataProfile(profile.labels(), after),
        null,
        Math.max(1, TrainingData.ROW_ORDER_BYTES * numStored));
  }

  /**
   * Transforms and caches the rows as planned, or reuses the copy of another fit on the same rows.
   *
   * @param replacesSource whether to release the cache from which they are computed
   */
  public SummarizedData prepared(
      Preparation preparation, boolean withSample, boolean replacesSource) {
    PreparedCache.Access copies = data.grouped().preparedCopies;
    if (copies == null) {
      return newCopy(preparation, withSample, replacesSource);
    }
    SummarizedData shared =
        copies.get(preparation, withSample, () -> newCopy(preparation, withSample, replacesSource));
    TrainingData rows = shared.data;
    return of(
        TrainingData.of(
                rows.grouped().borrowed().toJavaRDD(),
                rows.numFeatures(),
                rows.rowsPerWorker(),
                rows.numStored(),
                rows.meanSquaredNorm())
            .with(rows.test(), rows.known()),
        summary.layout(),
        shared.summary.profile(),
        shared.summary.sample(),
        0);
  }

  private SummarizedData newCopy(
      Preparation preparation, boolean withSample, boolean replacesSource) {
    FeatureTransform transform = preparation.transform().value();
    if (preparation.storage() != Preparation.Storage.SCALED_ON_READ) {
      return transformed(transform)
          .cached(
              preparation.storage() == Preparation.Storage.COLUMN_ORDER,
              withSample,
              replacesSource);
    }
    SummarizedData unscaled = cached(false, true, replacesSource);
    SummarizedData view = unscaled.transformed(transform);
    return view.withCached(
        view.data, transform.rows().apply(Objects.requireNonNull(unscaled.summary.sample())));
  }

  private SummarizedData cached(boolean inColumnOrder, boolean withSample, boolean replacesSource) {
    if (!inColumnOrder && uncachedBytes == 0) {
      return withSample ? sampled() : this;
    } else if (replacesSource && data.isInPlace() && !withSample) {
      // Small copies are filled by the first pass.
      return withCached(inColumnOrder ? data.inColumnOrder() : data.materialized(), null);
    }
    SummarizedData copy;
    if (inColumnOrder) {
      copy = withCached(data.copyInColumnOrder(), null);
    } else {
      WorkerBlocks blocks = data.grouped().copy(uncachedBytes);
      SummarizedData filled =
          Caching.fill(
              blocks,
              () ->
                  summarize(
                      blocks, data.numFeatures(), summary.layout(), Statistics.NONE, withSample));
      copy = withCached(filled.data.with(data.test(), data.known()), filled.summary.sample());
    }
    if (replacesSource) {
      data.blocks().unpersist(false);
    }
    return copy;
  }

  private SummarizedData withCached(TrainingData copy, @Nullable ExampleBlock sample) {
    return of(copy, summary.layout(), summary.profile(), sample, 0);
  }
}
