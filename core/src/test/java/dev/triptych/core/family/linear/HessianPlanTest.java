package dev.triptych.core.family.linear;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.data.FeatureStatistics;
import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HessianPlanTest {
  @ParameterizedTest
  @CsvSource({
    "1000000, 100, 100, 'reused for BFGS steps, at first from 1 in 10 rows'",
    "100000, 4000, 10, reused for BFGS steps",
    "1000, 100, 100, at every step",
    "100000000, 400, 10, at every step"
  })
  void onlyACostlyHessianIsReused(long numRows, int numFeatures, int perRow, String expected) {
    long[] counts = new long[numFeatures];
    Arrays.fill(counts, numRows * perRow / numFeatures);
    assertThat(HessianPlan.of(FeatureStatistics.ofOnes(numRows, counts)).line().value())
        .isEqualTo(expected);
  }
}
