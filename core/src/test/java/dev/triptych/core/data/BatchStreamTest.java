package dev.triptych.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BatchStreamTest {
  private final List<Integer> loads = new ArrayList<>();

  /** Row r of block b has the label 100 b + r. */
  private BlockSource source(long... sizes) {
    return BlockSource.of(
        sizes,
        b -> {
          loads.add(b);
          return ExampleBlock.dense(
              0,
              LongStream.range(0, sizes[b]).mapToDouble(r -> 100.0 * b + r).toArray(),
              new double[0]);
        });
  }

  private static List<Double> labels(BatchStream stream, long first, long count) {
    List<Double> labels = new ArrayList<>();
    for (long step = first; step < first + count; step++) {
      stream.forEach(
          step,
          (block, rows, from, to) ->
              Arrays.stream(rows, from, to).forEach(r -> labels.add(block.label(r))));
    }
    return labels;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4, 30, 60})
  void anEpochLoadsEachBlockOnceAndVisitsEachRowOnce(int batchSize) {
    BatchStream stream = new BatchStream(source(13, 11, 12, 7, 17), batchSize, 5, 1);
    assertThat(labels(stream, 0, 60 / batchSize)).hasSize(60).doesNotHaveDuplicates();
    assertThat(loads).containsExactlyInAnyOrder(0, 1, 2, 3, 4);
  }

  @Test
  void aRetriedWorkerDrawsTheSameBatches() {
    BatchStream stream = new BatchStream(source(13, 11, 12), 5, 5, 1);
    for (int step = 0; step < 30; step++) {
      assertThat(labels(new BatchStream(source(13, 11, 12), 5, 5, 1), step, 1))
          .isEqualTo(labels(stream, step, 1));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {70, 300, 1100})
  void shufflingAheadChangesNoBatch(int batchSize) {
    long[] sizes = {700, 400, 900, 650, 800};
    BatchStream plain = new BatchStream(source(sizes), batchSize, 5, 1);
    BatchStream ahead = new BatchStream(source(sizes), batchSize, 5, 1);
    int numJobs = 0;

    for (int step = 0; step < 2 * (3450 / batchSize); step++) {
      List<Runnable> jobs = ahead.shuffleAhead(step, 3);
      jobs.parallelStream().forEach(Runnable::run);
      numJobs += jobs.size();
      assertThat(labels(ahead, step, 1)).isEqualTo(labels(plain, step, 1));
    }
    assertThat(numJobs).isEqualTo(2 * sizes.length);
  }

  @Test
  void everyEpochHasItsOwnBlockOrder() {
    BatchStream stream = new BatchStream(source(1, 1, 1, 1, 1, 1, 1, 1), 1, 5, 1);
    assertThat(labels(stream, 0, 8)).isNotEqualTo(labels(stream, 8, 8));
  }

  @Test
  void aSingleRowIsThatOfItsMiniBatch() {
    BatchStream stream = new BatchStream(source(23), 1, 7, 2);
    BatchStream single = new BatchStream(source(23), 1, 7, 2);
    for (int step = 0; step < 60; step++) {
      assertThat(labels(stream, step, 1)).containsExactly((double) single.row(step));
    }
  }

  @Test
  void aWorkerMayHaveMoreThanTwoBillionRows() {
    long[] sizes = new long[50_000];
    Arrays.fill(sizes, 100_000);
    assertThat(labels(new BatchStream(source(sizes), 10, 1, 0), 499_999_999, 1))
        .hasSize(10)
        .doesNotHaveDuplicates();
    assertThat(loads).hasSize(1);
  }
}
