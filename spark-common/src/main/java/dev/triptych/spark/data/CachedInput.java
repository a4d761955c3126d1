package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.spark.read.Holdout;
import java.util.Objects;
import org.apache.spark.api.java.JavaRDD;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the parsed rows of a load, so that further fits can each lay them out in their own way.
 * Internal; public for the command line. Not thread-safe.
 */
public final class CachedInput implements AutoCloseable {
  private record Kept(PackedRows rows, DataLoader.Encoding encoding) {}

  private @Nullable Kept kept;

  /** Takes over the cache of the rows, and returns a view of them. */
  PackedRows keep(PackedRows rows, DataLoader.Encoding encoding) {
    close();
    kept = new Kept(rows, encoding);
    return rows.borrowed();
  }

  /** Returns the training data that a load with this plan would; runs Spark jobs. */
  public SummarizedData load(LoadPlan plan, @Nullable JavaRDD<ExampleBlock> test) {
    PackedRows rows = Objects.requireNonNull(kept).rows.borrowed();
    DataLoader.Encoding encoding = kept.encoding;
    SummarizedData loaded =
        encoding.assign(rows, plan.layout(rows, encoding.numFeatures(), encoding.options()), plan);
    return test == null
        ? loaded
        : new SummarizedData(loaded.data().withTest(test), loaded.summary(), 0);
  }

  /** Caches the training part of a split in {@code training}, and returns the other rows. */
  public JavaRDD<ExampleBlock> split(Holdout holdout, CachedInput training) {
    Holdout.Parts<Input> parts =
        Input.of(Objects.requireNonNull(kept).rows.blocks()).split(holdout);
    boolean isIid = kept.encoding.options().distribution().kind() == DataDistribution.Kind.IID;
    training.keep(PackedRows.read(parts.training(), !isIid), kept.encoding);
    try (PackedRows heldOut = PackedRows.read(parts.test(), false)) {
      return heldOut.blocks().map(kept.encoding.transform()::apply);
    }
  }

  @Override
  public void close() {
    if (kept != null) {
      kept.rows.close();
    }
  }
}
