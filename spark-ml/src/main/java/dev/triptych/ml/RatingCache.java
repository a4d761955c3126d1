package dev.triptych.ml;

import dev.triptych.core.plan.Replicas;
import dev.triptych.spark.data.RatingMatrix;
import dev.triptych.spark.data.RatingTable;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;

/**
 * The ratings of one fit or of all fits in {@link SharedRows}, read and shuffled once. They stay
 * cached until the creator and every caller of {@link #retain} have released them. Thread-safe.
 */
final class RatingCache {
  private record Layout(RatingTable table, int numWorkers, int numReplicas, long seed) {}

  private final Map<Dataset<Row>, RatingTable> tables = new HashMap<>();
  private final Map<Layout, RatingMatrix> matrices = new HashMap<>();
  private final AtomicInteger numHolders = new AtomicInteger(1);

  /** Adds a holder. Only a current holder may call it. */
  RatingCache retain() {
    numHolders.incrementAndGet();
    return this;
  }

  /** Returns the table of the columns user, item and rating; a Spark job unless it is cached. */
  synchronized RatingTable table(Dataset<Row> rows) {
    for (Map.Entry<Dataset<Row>, RatingTable> known : tables.entrySet()) {
      if (known.getKey().sameSemantics(rows)) {
        return known.getValue();
      }
    }
    RatingTable table = RatingTable.read(rows);
    tables.put(rows, table);
    return table;
  }

  /** Returns a matrix that the caller closes, which leaves the shuffled ratings cached. */
  synchronized RatingMatrix matrix(
      RatingTable table, int numWorkers, @Nullable Replicas replicas, long seed) {
    return matrices
        .computeIfAbsent(
            new Layout(table, numWorkers, replicas == null ? 0 : replicas.count().value(), seed),
            unused -> new RatingMatrix(table, numWorkers, replicas, seed))
        .borrowed(replicas);
  }

  /** Removes a holder, and frees the ratings after the last. */
  void release() {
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
