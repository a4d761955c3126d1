package dev.triptych.ml.tuning;

import dev.triptych.ml.tuning.Scoring.Scorer;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.read.InternalRows;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.recommendation.ALS;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.InternalRow;
import org.jspecify.annotations.Nullable;

/** Predicts ratings from a copy of an {@code ALSModel}'s factors, which saves its two joins. */
final class RatingScorer implements Scorer {
  private static final long serialVersionUID = 1L;

  /** For each side. Every task gets a copy, so larger factors are better joined. */
  private static final long MAX_BYTES = 32L << 20;

  private final int rank;
  private final Factors users;
  private final Factors items;

  private RatingScorer(int rank, Factors users, Factors items) {
    this.rank = rank;
    this.users = users;
    this.items = items;
  }

  /** Returns null if the factors are too large; a Spark job. */
  static @Nullable RatingScorer collect(ALSModel model) {
    int rank = model.rank();
    JavaRDD<Factors> users = partitions(model.userFactors(), rank);
    JavaRDD<Factors> items = partitions(model.itemFactors(), rank);
    if (!TreeReduction.fitsDriver(users.context(), 2, MAX_BYTES)) {
      return null;
    }
    int numUserParts = users.getNumPartitions();
    List<Factors> parts = users.union(items).collect();
    if (parts.stream().anyMatch(part -> !part.isComplete)) {
      return null;
    }
    return new RatingScorer(
        rank,
        Factors.sorted(parts.subList(0, numUserParts), rank),
        Factors.sorted(parts.subList(numUserParts, parts.size()), rank));
  }

  private static JavaRDD<Factors> partitions(Dataset<Row> factors, int rank) {
    JavaRDD<InternalRow> rows = InternalRows.of(factors);
    long maxRows = MAX_BYTES / (Float.BYTES * (rank + 1L)) / Math.max(1, rows.getNumPartitions());
    return rows.mapPartitions(part -> List.of(Factors.read(part, rank, maxRows)).iterator());
  }

  /** Returns a column of user or item IDs as integers, with MLlib's checks. */
  static Column id(Dataset<Row> rows, String name) {
    return new ALS().checkIntegers(rows, name);
  }

  /** Sums in single precision and in order, as MLlib does. */
  @Override
  public double score(Vector ids, double label) {
    int user = Arrays.binarySearch(users.ids, (int) ids.apply(0));
    int item = Arrays.binarySearch(items.ids, (int) ids.apply(1));
    if (user < 0 || item < 0) {
      return Double.NaN;
    }
    float sum = 0;
    for (int k = 0; k < rank; k++) {
      sum += users.values[user * rank + k] * items.values[item * rank + k];
    }
    return sum;
  }

  @Override
  public boolean dropsNaN() {
    return true;
  }

  /** IDs with {@code rank} values each. */
  private static final class Factors implements Serializable {
    private static final long serialVersionUID = 1L;

    final int[] ids;
    final float[] values;
    final boolean isComplete;

    Factors(int numIds, int rank, boolean isComplete) {
      this.ids = new int[numIds];
      this.values = new float[numIds * rank];
      this.isComplete = isComplete;
    }

    static Factors read(Iterator<InternalRow> rows, int rank, long maxRows) {
      List<InternalRow> copies = new ArrayList<>();
      while (rows.hasNext()) {
        if (copies.size() == maxRows) {
          return new Factors(0, rank, false);
        }
        copies.add(rows.next().copy());
      }
      Factors factors = new Factors(copies.size(), rank, true);
      for (int k = 0; k < copies.size(); k++) {
        factors.ids[k] = copies.get(k).getInt(0);
        System.arraycopy(
            copies.get(k).getArray(1).toFloatArray(), 0, factors.values, k * rank, rank);
      }
      return factors;
    }

    static Factors sorted(List<Factors> parts, int rank) {
      int[] ids = parts.stream().flatMapToInt(part -> Arrays.stream(part.ids)).sorted().toArray();
      Factors all = new Factors(ids.length, rank, true);
      System.arraycopy(ids, 0, all.ids, 0, ids.length);
      for (Factors part : parts) {
        for (int k = 0; k < part.ids.length; k++) {
          int position = Arrays.binarySearch(ids, part.ids[k]);
          System.arraycopy(part.values, k * rank, all.values, position * rank, rank);
        }
      }
      return all;
    }
  }
}
