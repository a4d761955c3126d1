package dev.triptych.core.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ColumnAssignmentTest {
  private static final int WORKERS = 4;
  private static final int FEATURES = 1_000_000;

  /** Features are numbered by falling frequency, as CountVectorizer does it. */
  private static ExampleBlock zipfRows() {
    SplittableRandom random = new SplittableRandom(20261226);
    BlockBuilder builder = new BlockBuilder(FEATURES);
    for (int row = 0; row < 2000; row++) {
      int[] columns =
          random
              .doubles(30)
              .mapToInt(u -> (int) Math.pow(FEATURES, u) - 1)
              .distinct()
              .sorted()
              .toArray();
      builder.addSparse(row, columns, random.doubles(columns.length).toArray(), columns.length);
      builder.weigh(1 + row % 3);
    }
    return builder.build();
  }

  private static ColumnAssignment assign(ExampleBlock rows) {
    return new ColumnAssignment(
        ColumnAssignment.bucketSizes(List.of(rows).iterator(), FEATURES), WORKERS);
  }

  @Test
  void skewedColumnsAreBalancedByNonZerosAndByFeatures() {
    ExampleBlock rows = zipfRows();
    ColumnAssignment columns = assign(rows);

    List<ExampleBlock> parts = columns.split(rows);

    for (int worker = 0; worker < WORKERS; worker++) {
      assertThat(parts.get(worker).numStored())
          .isEqualTo(columns.load(worker))
          .isCloseTo(rows.numStored() / WORKERS, within(1L));
      assertThat(CompactBlock.of(parts.get(worker)).features().length)
          .isCloseTo(CompactBlock.of(rows).features().length / WORKERS, withinPercentage(5));
    }
  }

  @Test
  void partialScoresAddUpToTheScore() {
    ExampleBlock rows = zipfRows();
    double[] weights = new SplittableRandom(1).doubles(FEATURES).toArray();

    List<ExampleBlock> parts = assign(rows).split(rows);

    for (int row = 0; row < rows.numRows(); row++) {
      double sum = 0;
      for (ExampleBlock part : parts) {
        sum += part.dot(row, weights);
        assertThat(part.label(row)).isEqualTo(rows.label(row));
        assertThat(part.weight(row)).isEqualTo(rows.weight(row));
      }
      assertThat(sum).isCloseTo(rows.dot(row, weights), within(1e-12));
    }
  }
}
