package dev.triptych.core.training;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.ExampleBlock;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class BatchPartTest {
  private static final int LONGEST = 100;

  @Property(tries = 100, seed = "1")
  void partsHoldEveryRowOnceAndAboutEquallyManyValues(
      @ForAll @IntRange(min = 1, max = 150) int batchSize,
      @ForAll @IntRange(min = 1, max = 12) int numParts,
      @ForAll @IntRange(max = 20) int step,
      @ForAll boolean isUniform) {
    BatchStream batches =
        new BatchStream(
            BlockSource.of(new long[] {50, 50, 50}, index -> block(index, isUniform)),
            batchSize,
            1,
            0);
    List<Row> expected = new ArrayList<>();
    batches.forEach(step, into(expected));
    List<Row> all = new ArrayList<>();

    for (BatchPart part : BatchPart.split(batches, step, numParts)) {
      List<Row> own = new ArrayList<>();
      part.forEach(into(own));
      assertThat(own).hasSize(part.numRows());
      assertThat(work(own)).isLessThanOrEqualTo(work(expected) / numParts + LONGEST + 4);
      all.addAll(own);
    }
    assertThat(all).isEqualTo(expected);
  }

  private record Row(double label, int length) {}

  private static int work(List<Row> rows) {
    return rows.stream().mapToInt(row -> row.length + 4).sum();
  }

  private static BatchStream.RowsConsumer into(List<Row> seen) {
    return (block, rows, from, to) ->
        IntStream.range(from, to)
            .forEach(i -> seen.add(new Row(block.label(rows[i]), block.rowLength(rows[i]))));
  }

  private static ExampleBlock block(int index, boolean isUniform) {
    SplittableRandom random = new SplittableRandom(index);
    BlockBuilder rows = new BlockBuilder(LONGEST);
    for (int row = 0; row < 50; row++) {
      int length = isUniform ? LONGEST : random.nextInt(index == 0 ? LONGEST : 5);
      rows.addSparse(
          50 * index + row,
          IntStream.range(0, length).toArray(),
          random.doubles(length).toArray(),
          length);
    }
    return rows.build();
  }
}
