package dev.triptych.spark.data;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureIndex;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.Planner;
import dev.triptych.core.plan.ReplicaCosts.TouchedFeatures;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.training.Decision;
import dev.triptych.spark.cluster.LinkProbe;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.rdd.Placement;
import dev.triptych.spark.rdd.Shared;
import dev.triptych.spark.read.Holdout;
import dev.triptych.spark.read.ReadFailure;
import java.nio.LongBuffer;
import java.util.List;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.RoaringBitmap;

/**
 * Packed rows, with the transform that makes them training rows. Every fit gets its {@link
 * TrainingData} from here, either in place or through a {@link WorkerShuffle}. Internal.
 */
public final class EncodedRows implements AutoCloseable {
  private static final double DENSE_ABOVE = 0.5;

  final PackedRows packed;
  private final LoadOptions options;
  private final Encoding encoding;

  /**
   * How blocks that were read become training blocks.
   *
   * @param isCostly whether the transform is too slow to repeat in every pass
   * @param scaling that the transform applies, or null
   */
  private record Encoding(
      BlockTransform transform,
      int numFeatures,
      boolean isDense,
      boolean isCostly,
      @Nullable FeatureScaling scaling) {}

  /** The training rows of a split in a cache of their own, and a view of the encoded others. */
  public record Split(EncodedRows training, JavaRDD<ExampleBlock> heldOut) {}

  private EncodedRows(PackedRows packed, LoadOptions options, Encoding encoding) {
    this.packed = packed;
    this.options = options;
    this.encoding = encoding;
  }

  /**
   * Encodes rows by a transform to this many features; runs no job. Borrowers of the same rows
   * share what they prepare, so equal options and statistics must imply an equal transform.
   *
   * @param isCostly whether the transform is too slow to repeat in every pass
   */
  public static EncodedRows of(
      PackedRows packed,
      LoadOptions options,
      BlockTransform transform,
      int numFeatures,
      boolean isCostly) {
    return new EncodedRows(
        packed,
        options,
        new Encoding(transform, numFeatures, isDense(packed, numFeatures, 0), isCostly, null));
  }

  /**
   * Reads, checks and scales the input. Automatic scaling applies to the features that have a unit.
   */
  static EncodedRows read(Input input, LoadOptions options, IntPredicate hasUnit) {
    PackedRows packed = PackedRows.read(input, !options.isIid());
    return Caching.orRelease(packed::close, () -> scaled(packed, options, hasUnit));
  }

  private static EncodedRows scaled(PackedRows packed, LoadOptions options, IntPredicate hasUnit) {
    int found = packed.index.numFeatures();
    int numFeatures = Objects.requireNonNullElse(options.numFeatures(), found);
    require(
        packed.index.numEntries() > 0,
        "%s: expected features that are not zero, every feature of every example is",
        packed.name);
    require(
        found <= numFeatures,
        "%s: expected at most %s features, got %s",
        packed.name,
        numFeatures,
        found);
    Scale.Fitted scale = options.scale().fit(packed, numFeatures, hasUnit);
    FeatureScaling scaling = scale.scaling();
    boolean dense = isDense(packed, numFeatures, scale.numAdded());
    Shared<FeatureScaling> shared =
        scaling == null ? null : new Shared<>(packed.cached.context(), scaling, numFeatures);
    BlockTransform transform =
        block ->
            (shared == null ? block : shared.get().apply(block)).withLayout(numFeatures, dense);
    return new EncodedRows(
        packed,
        options,
        new Encoding(transform, numFeatures, dense, dense || scaling != null, scaling));
  }

  private static boolean isDense(PackedRows packed, int numFeatures, long numAdded) {
    return (double) (packed.index.numEntries() + numAdded)
        > DENSE_ABOVE * (double) packed.index.numRows() * numFeatures;
  }

  public long numRows() {
    return packed.index.numRows();
  }

  public int numFeatures() {
    return encoding.numFeatures;
  }

  /** Returns the scaling of the features, or null. */
  public @Nullable FeatureScaling scaling() {
    return encoding.scaling;
  }

  /**
   * Returns null unless the rows are wide and some features, but at most so many, occur; a Spark
   * job.
   */
  public @Nullable OccurringColumns occurring(int maxFeatures) {
    if (encoding.isDense
        || !OccurringColumns.areWorthFinding(numFeatures(), numRows(), packed.index.numEntries())) {
      return null;
    }
    RoaringBitmap stored = packed.storedFeatures(numFeatures());
    if (encoding.scaling != null) {
      stored.add(encoding.scaling.shifted());
    }
    return stored.getCardinality() > Math.min(maxFeatures, numFeatures() - 1)
        ? null
        : new OccurringColumns(stored.toArray(), numFeatures());
  }

  /** Returns the same cache with the features renumbered by an index that has all that occur. */
  EncodedRows renumbered(Shared<FeatureIndex> index, int numColumns) {
    BlockTransform all = encoding.transform;
    return new EncodedRows(
        packed,
        options,
        new Encoding(
            block -> index.get().renumber(all.apply(block)),
            numColumns,
            isDense(packed, numColumns, 0),
            true,
            encoding.scaling));
  }

  /** Returns the plan's line about the reading tasks. */
  public List<Decision> readingLines() {
    return packed.readingLines();
  }

  /** Returns the same rows for one of several fits, which leaves the cache in place. */
  public EncodedRows borrowed() {
    return new EncodedRows(packed.borrowed(), options, encoding);
  }

  /** Reads and caches test rows, which stay in their partitions and are encoded like these. */
  JavaRDD<ExampleBlock> encode(Input input) {
    try (PackedRows others = PackedRows.read(input, false)) {
      require(
          others.index.numFeatures() <= numFeatures(),
          "%s: expected at most %s features like the training set, got %s",
          input.name(),
          numFeatures(),
          others.index.numFeatures());
      JavaRDD<ExampleBlock> test =
          others
              .blocks()
              .map(encoding.transform::apply)
              .setName("test set")
              .persist(StorageLevel.MEMORY_AND_DISK());
      Caching.fill(test.rdd(), test::count);
      return test;
    }
  }

  /** Splits the rows by their number; Spark jobs. */
  public Split split(Holdout holdout) {
    Holdout.Parts<Input> parts = Input.of(packed.blocks()).split(holdout);
    try (PackedRows heldOut = PackedRows.read(parts.test(), false)) {
      return new Split(
          new EncodedRows(PackedRows.read(parts.training(), !options.isIid()), options, encoding),
          heldOut.blocks().map(encoding.transform::apply));
    }
  }

  /** Returns the rows that a split would not hold out; a Spark job. */
  public EncodedRows without(Holdout holdout) {
    Input kept = Input.of(packed.blocks()).split(holdout).training();
    return new EncodedRows(PackedRows.read(kept, !options.isIid()), options, encoding);
  }

  /** Returns random rows with about this many stored values, in random order; a Spark job. */
  public ExampleBlock sample(int maxValues) {
    return ReadFailure.unwrapped(
        () -> RowSample.of(packed, encoding.transform, maxValues, options.seed()));
  }

  /**
   * Asks the planner how to assign the rows to workers. If the answer depends on the network, Spark
   * jobs measure it and the messages.
   */
  public Layout layout(
      Request request,
      int weightsPerFeature,
      long numHiddenWeights,
      boolean hasStragglers,
      int numSlots) {
    Layout.Input input =
        input(weightsPerFeature, numHiddenWeights, hasStragglers || !options.isIid());
    Resources resources = TaskSlots.resources(packed.cached.context(), numSlots, packed.speeds);
    Layout first = Planner.layout(request, input, resources);
    if (first.dependsOnNetwork()) {
      resources = LinkProbe.measured(packed.cached.context(), resources);
      if (first.sendsTouchedOnly()) {
        input = input.with(FeatureSums.touched(packed.byCore(), numFeatures()));
      }
    }
    return withCache(Planner.layout(request, input, resources), input, resources);
  }

  /** Describes the rows to the planner. */
  Layout.Input input(int weightsPerFeature, long numHiddenWeights, boolean needsExactShares) {
    InputIndex index = packed.index;
    return new Layout.Input(
        index.rowsPerPartition(),
        numFeatures(),
        index.numEntries(),
        weightsPerFeature,
        numHiddenWeights,
        needsExactShares,
        index.numBytes(),
        TouchedFeatures.UNKNOWN);
  }

  /** Tells the layout how much of Spark's storage memory these rows take. */
  Layout withCache(Layout layout, Layout.Input input, Resources resources) {
    long storageBytes = packed.cached.context().env().memoryManager().maxOnHeapStorageMemory();
    return layout.withCachedInput(
        input, resources, (double) packed.numBytes() / (double) storageBytes);
  }

  /**
   * Assigns the rows to workers, and caches and summarizes them; a Spark job. The result takes over
   * or replaces this cache, unless that is borrowed.
   */
  public TrainingData load(Layout layout, DataSummary.Statistics wanted) {
    return assign(layout, Double.NaN, null)
        .cached(wanted, wanted != DataSummary.Statistics.NONE, true);
  }

  /** Loads the rows for the workers of the options, in a form that suits every algorithm. */
  TrainingData load() {
    return load(
        Layout.given(options.numWorkers(), false, "as loaded"), DataSummary.Statistics.NONE);
  }

  /**
   * Assigns rows whose profile is known, and leaves their cache to {@link PreparedRows}; runs no
   * job.
   *
   * @param profile whose statistics may cover none of the features
   */
  public TrainingData assign(Layout layout, DataProfile profile) {
    FeatureStatistics features = Objects.requireNonNull(profile.features());
    TrainingData data = assign(layout, features.meanSquaredNorm(), profile);

    if (!packed.ownsCache && layout.isShareable()) {
      data.rows.preparedCopies =
          packed.copies.forRows(
              List.of(
                  options,
                  layout.workers().value(),
                  layout.inPlace().value(),
                  layout.numTrainers(),
                  LongBuffer.wrap(data.rowsPerWorker()),
                  numFeatures(),
                  features));
    }
    return data;
  }

  /** Returns a view of the workers' encoded blocks. */
  TrainingData assign(Layout layout, double meanSquaredNorm, @Nullable DataProfile profile) {
    WorkerBlocks blocks =
        layout.inPlace().value() ? inPlace(layout.workers().value()) : shuffled(layout);
    return TrainingData.of(
        blocks, layout, numFeatures(), packed.index.numEntries(), meanSquaredNorm, profile);
  }

  private WorkerBlocks inPlace(int numWorkers) {
    boolean readsOtherExecutors =
        Placement.locations(packed.cached).stream().distinct().count() > numWorkers;
    return packed
        .grouped(numWorkers)
        .view(encoding.transform)
        .needingCache(encoding.isCostly || readsOtherExecutors ? packed.numBytes() : 0);
  }

  private WorkerBlocks shuffled(Layout layout) {
    int numWorkers = layout.workers().value();
    long numRows = packed.index.numRows();
    require(
        numRows >= numWorkers,
        "%s: expected at least one example per worker, got %s examples for %s workers",
        packed.name,
        numRows,
        numWorkers);
    return WorkerShuffle.of(
            packed.index,
            IntStream.of(layout.shares()).sum(),
            options.isIid(),
            numFeatures(),
            encoding.isDense)
        .apply(packed, options, encoding.transform, layout)
        .needingCache(
            encoding.isDense ? Double.BYTES * numRows * numFeatures() : packed.numBytes());
  }

  @Override
  public void close() {
    packed.close();
  }
}
