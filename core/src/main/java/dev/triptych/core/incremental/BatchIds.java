package dev.triptych.core.incremental;

import dev.triptych.core.data.Id;
import dev.triptych.core.data.IdMap;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the IDs of a batch into a learner's features. The first keys are the head: the numeric
 * features, and each column's shared entry. An ID gets the next free key once its count over all
 * batches reaches the minimum, and until then its rows use the shared entry. Not thread-safe.
 */
public final class BatchIds {
  private final IdEntries entries;
  private final Vocabulary before;
  private final long[] keys;
  private final int numAdmitted;

  /**
   * The keys that earlier batches have used.
   *
   * @param numKeys the head and all IDs that were ever admitted
   */
  public record Vocabulary(int numNumeric, int numColumns, long numKeys) {
    public int headSize() {
      return numNumeric + numColumns;
    }
  }

  /**
   * Counts a batch, and admits its frequent IDs.
   *
   * @param entries the stored ones that the batch or the kept rows have; updated
   * @param batch its IDs with their counts
   * @param number of the batch
   */
  public BatchIds(
      Vocabulary before, IdEntries entries, IdMap batch, long number, int minCount, KeptRows kept) {
    this.before = before;
    this.entries = entries;
    Id id = new Id();
    IntStream.Builder frequent = IntStream.builder();
    for (int k = 0; k < batch.size(); k++) {
      int position = entries.count(batch.keyAt(k, id), batch.numberAt(k), number);
      if (entries.key(position) == IdEntries.NO_KEY
          && entries.counts().numberAt(position) >= minCount) {
        frequent.add(position);
      }
    }
    // Sorted, so that keys do not depend on the order of the rows.
    IdMap admitted = entries.counts().pick(frequent.build().toArray()).sorted(before.numColumns);
    numAdmitted = admitted.size();
    for (int k = 0; k < numAdmitted; k++) {
      int position = entries.counts().find(admitted.keyAt(k, id));
      entries.admit(position, before.numKeys + k, entries.state(position));
    }
    // The kept rows may have keys of IDs that have expired.
    long[] all =
        LongStream.concat(
                LongStream.concat(
                    LongStream.range(0, before.headSize()), Arrays.stream(kept.keys())),
                admitted().mapToLong(entries::key))
            .sorted()
            .toArray();
    keys =
        IntStream.range(0, all.length)
            .filter(k -> k == 0 || all[k - 1] != all[k])
            .mapToLong(k -> all[k])
            .toArray();
  }

  private IntStream admitted() {
    return IntStream.range(0, entries.counts().size())
        .filter(k -> entries.key(k) != IdEntries.NO_KEY);
  }

  /** Returns the key of each column of the batch's fit, ascending. */
  public long[] keys() {
    return keys;
  }

  /** Returns the admitted IDs with their columns. */
  public IdMap columns() {
    int[] positions = admitted().toArray();
    IdMap columns = entries.counts().pick(positions);
    for (int k = 0; k < positions.length; k++) {
      columns.setNumber(k, Arrays.binarySearch(keys, entries.key(positions[k])));
    }
    return columns;
  }

  public Vocabulary vocabulary() {
    return new Vocabulary(before.numNumeric, before.numColumns, before.numKeys + numAdmitted);
  }

  /** Returns the IDs that this batch has admitted. */
  public int numAdmitted() {
    return numAdmitted;
  }

  /**
   * Returns the rows of the head and of the entries. A new ID starts at the weights that have
   * scored it so far, without any evidence.
   */
  public FeatureRows known(FeatureRows head) {
    FeatureRows known = new FeatureRows();
    known.putAll(head);
    Id id = new Id();
    for (int k : admitted().toArray()) {
      double[] row =
          entries.state(k).length > 0
              ? IdEntries.toRow(entries.state(k))
              : weightsOf(
                  head.get(before.numNumeric + (long) entries.counts().keyAt(k, id).column()));
      if (row.length > 0) {
        known.append(entries.key(k), row, 0, row.length);
      }
    }
    return known;
  }

  private static double[] weightsOf(double @Nullable [] row) {
    double[] start = new double[row == null ? 0 : row.length];
    for (int slot = 0; row != null && FeatureRows.weightAt(slot) < row.length; slot++) {
      start[FeatureRows.weightAt(slot)] = row[FeatureRows.weightAt(slot)];
    }
    return start;
  }

  /** Stores the trained rows in the entries, and returns those of the head and the intercept. */
  public FeatureRows finish(FeatureRows trained) {
    for (int k : admitted().toArray()) {
      long key = entries.key(k);
      entries.admit(k, key, IdEntries.toState(Objects.requireNonNull(trained.get(key))));
    }
    FeatureRows head = new FeatureRows();
    for (long key = FeatureRows.SHARED; key < before.headSize(); key++) {
      double[] row = Objects.requireNonNull(trained.get(key));
      head.append(key, row, 0, row.length);
    }
    return head;
  }

  public IdEntries entries() {
    return entries;
  }
}
