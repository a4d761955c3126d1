package dev.triptych.spark.rdd;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlacementTest {
  @ParameterizedTest
  @CsvSource({"800, 796", "1600, 800", "3200, 800"})
  void workersOnManyExecutorsAreGroupedEvenlyAndLocally(int numWorkers, int numTasks) {
    List<String> locations =
        new ArrayList<>(
            IntStream.range(0, numWorkers).mapToObj(w -> "executor " + w % 200).toList());
    Collections.shuffle(locations, new Random(1));
    int even = (numWorkers + numTasks - 1) / numTasks;
    int[][] groups =
        Placement.groups(
            locations, LongStream.generate(() -> 1).limit(numWorkers).toArray(), numTasks, even);
    assertThat(Arrays.stream(groups).flatMapToInt(Arrays::stream).sorted().toArray())
        .isEqualTo(IntStream.range(0, numWorkers).toArray());
    assertThat(Arrays.asList(groups))
        .hasSize(numTasks)
        .allMatch(
            group ->
                group.length <= even
                    && Arrays.stream(group).mapToObj(locations::get).distinct().count() == 1);
  }

  @Test
  void aPartitionMovesOnlyIfItsGroupIsFull() {
    List<String> locations = List.of("a", "a", "a", "b");
    long[] sizes = {1, 1, 1, 1};
    assertThat(Placement.groups(locations, sizes, 2, 2))
        .isDeepEqualTo(new int[][] {{0, 1}, {3, 2}});
    assertThat(Placement.groups(locations, sizes, 2, 3))
        .isDeepEqualTo(new int[][] {{0, 1, 2}, {3}});
  }

  @Test
  void equalPartitionsOfOneExecutorStayConsecutive() {
    assertThat(Placement.groups(Collections.nCopies(5, ""), new long[] {1, 1, 1, 1, 1}, 2, 3))
        .isDeepEqualTo(new int[][] {{0, 1, 2}, {3, 4}});
  }
}
