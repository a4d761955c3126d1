package dev.triptych.core.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;

class BatchStreamPropertyTest {
  @Property(tries = 300, seed = "1")
  void everyEpochVisitsDistinctRows(
      @ForAll long seed,
      @ForAll @IntRange(min = 1, max = 60) int numRows,
      @ForAll @IntRange(min = 1, max = 60) int batchSize,
      @ForAll @LongRange(min = 0, max = 1000) long epoch) {
    BatchStream sampler = stream(numRows, batchSize, seed, 2);
    long batchesPerEpoch = numRows / sampler.batchSize();
    BitSet visited = new BitSet();
    for (int b = 0; b < batchesPerEpoch; b++) {
      for (int row : batch(sampler, epoch * batchesPerEpoch + b)) {
        assertThat(row).isBetween(0, numRows - 1);
        assertThat(visited.get(row)).as("row %d twice", row).isFalse();
        visited.set(row);
      }
    }
    assertThat(visited.cardinality()).isEqualTo(batchesPerEpoch * sampler.batchSize());
  }

  @Property(tries = 200, seed = "2")
  void randomAccessIsSequentialAccess(
      @ForAll long seed,
      @ForAll @IntRange(min = 0, max = 9) int worker,
      @ForAll @IntRange(min = 1, max = 12) int batchSize,
      @ForAll @IntRange(min = 0, max = 99) int step) {
    BatchStream sequential = stream(30, batchSize, seed, worker);
    for (int t = 0; t < step; t++) {
      batch(sequential, t);
    }
    BatchStream retried = stream(30, batchSize, seed, worker);
    batch(retried, step + 50L);
    assertThat(batch(retried, step))
        .containsExactly(batch(sequential, step))
        .containsExactly(batch(stream(30, batchSize, seed, worker), step));
  }

  @Property(tries = 200, seed = "3")
  void epochsWorkersAndSeedsHaveOrdersOfTheirOwn(
      @ForAll @LongRange(min = 0, max = 100000) long seed,
      @ForAll @IntRange(min = 0, max = 100) int worker,
      @ForAll @LongRange(min = 0, max = 1000) long epoch) {
    int[] order = epochOrder(seed, worker, epoch);
    assertThat(order)
        .isNotEqualTo(epochOrder(seed, worker, epoch + 1))
        .isNotEqualTo(epochOrder(seed, worker + 1, epoch))
        .isNotEqualTo(epochOrder(seed + 1, worker, epoch));
  }

  @Example
  void everyRowIsEquallyLikelyInTheFirstBatch() {
    int[] counts = new int[10];
    int numEpochs = 10_000;
    BatchStream sampler = stream(10, 2, 42, 0);
    for (int epoch = 0; epoch < numEpochs; epoch++) {
      for (int row : batch(sampler, 5L * epoch)) {
        counts[row]++;
      }
    }
    // Each count is binomial with mean 2000 and standard deviation 40: 5 of them.
    for (int count : counts) {
      assertThat(count).isBetween(1800, 2200);
    }
  }

  @Example
  void batchSizeZeroOrTooLargeMeansAllRowsInTheirOwnOrder() {
    for (int batchSize : new int[] {0, 5, 6}) {
      BatchStream sampler = stream(5, batchSize, 1, 0);
      assertThat(sampler.batchSize()).isEqualTo(5);

      assertThat(batch(sampler, 17)).containsExactly(0, 1, 2, 3, 4);
    }
  }

  @Example
  void stepsBeyondTheIntegersStillHaveABatch() {
    assertThat(batch(stream(10, 3, 1, 0), 3_000_000_000L)).hasSize(3).doesNotHaveDuplicates();
  }

  @Example
  void aWorkerWithoutExamplesIsRefusedByName() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> stream(0, 1, 1, 3))
        .withMessageContaining("worker 3");
  }

  private static BatchStream stream(int numRows, int batchSize, long seed, int worker) {
    ExampleBlock block = ExampleBlock.dense(0, new double[numRows], new double[0]);
    return new BatchStream(BlockSource.of(block), batchSize, seed, worker);
  }

  private static int[] batch(BatchStream sampler, long step) {
    IntStream.Builder batch = IntStream.builder();
    sampler.forEach(step, (block, rows, from, to) -> Arrays.stream(rows, from, to).forEach(batch));
    return batch.build().toArray();
  }

  private static int[] epochOrder(long seed, int worker, long epoch) {
    return LongStream.range(epoch * 40, epoch * 40 + 40)
        .mapToInt(stream(40, 1, seed, worker)::row)
        .toArray();
  }
}
