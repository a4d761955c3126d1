package dev.triptych.ml.recommendation;

import dev.triptych.core.plan.Layout;
import dev.triptych.ml.SharedRows;
import dev.triptych.spark.data.RatingMatrix;
import dev.triptych.spark.data.RatingTable;
import java.nio.IntBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;

/**
 * The ratings of one fit or of all fits in {@link SharedRows}, read and shuffled once. They stay
 * cached until the creator and every caller of {@link #of} have closed this. Thread-safe.
 */
final class RatingCache implements AutoCloseable {
  private record Key(RatingTable table, IntBuffer shares, int numTrainers, long seed) {}

  private final Map<Dataset<Row>, RatingTable> tables = new HashMap<>();
  private final Map<Key, RatingMatrix> matrices = new HashMap<>();
  private final AtomicInteger numHolders = new AtomicInteger(1);

  /** Returns the cache of a dataset's ratings, shared or not. The caller must close it. */
  static RatingCache of(Dataset<?> dataset) {
    RatingCache shared =
        SharedRows.cache(dataset, RatingCache.class, any -> true, RatingCache::new);
    return shared == null ? new RatingCache() : shared.retain();
  }

  /** Adds a holder, or returns a new cache if the last one has left. */
  private RatingCache retain() {
    return numHolders.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0
        ? this
        : new RatingCache();
  }

  /** Returns the table of the columns user, item and rating; a Spark job unless it is cached. */
  synchronized RatingTable table(Dataset<Row> rows, boolean balancesLoad) {
    for (Map.Entry<Dataset<Row>, RatingTable> known : tables.entrySet()) {
      if (known.getKey().sameSemantics(rows)) {
        return known.getValue();
      }
    }
    RatingTable table = RatingTable.read(rows, balancesLoad);
    tables.put(rows, table);
    return table;
  }

  synchronized RatingMatrix matrix(RatingTable table, Layout layout, long seed) {
    return matrices.computeIfAbsent(
        new Key(table, IntBuffer.wrap(layout.shares()), layout.numTrainers(), seed),
        unused -> new RatingMatrix(table, layout, seed));
  }

  /** Removes a holder, and frees the ratings after the last. */
  @Override
  public void close() {
    if (numHolders.decrementAndGet() == 0) {
      free();
    }
  }

  private synchronized void free() {
    if (tables.values().stream().noneMatch(table -> table.context().isStopped())) {
      matrices.values().forEach(RatingMatrix::close);
      tables.values().forEach(RatingTable::close);
    }
    matrices.clear();
    tables.clear();
  }
}
