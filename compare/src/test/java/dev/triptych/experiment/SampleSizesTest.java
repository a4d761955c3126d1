package dev.triptych.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SampleSizesTest {
  @ParameterizedTest
  @CsvSource({"1e6, 50000, 1", "1e7, 50000, 1", "1e8, 400000, 0.042", "1e10, 100000, 0.02"})
  void onlyLargeDataStartsWithASample(double work, long numExamples, double share) {
    assertThat(SampleSizes.first(work, true, numExamples)).isEqualTo(share);
  }

  @ParameterizedTest
  @CsvSource({"-1,", "8,", "20, 0.075", "60, 0.16", "Infinity, 0.16"})
  void theSampleGrowsAsFarAsTheTimeAllows(double seconds, Double expected) {
    SampleSizes sizes = new SampleSizes();
    sizes.record(0.01, 8);

    assertThat(sizes.next(seconds)).isEqualTo(expected);
  }

  @Test
  void allRowsAreTheLastSample() {
    SampleSizes sizes = new SampleSizes();
    sizes.record(0.05, 8);
    sizes.record(0.6, 10);
    assertThat(sizes.next(29)).isNull();
    assertThat(sizes.next(31)).isEqualTo(1);

    sizes.record(1, 15);
    assertThat(sizes.next(1000)).isNull();
    assertThat(List.of(sizes.within(1), sizes.within(12), sizes.within(20)))
        .containsExactly(0.05, 0.6, 1.0);
  }
}
