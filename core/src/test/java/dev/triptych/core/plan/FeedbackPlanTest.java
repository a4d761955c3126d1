package dev.triptych.core.plan;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FeedbackPlanTest {
  @ParameterizedTest
  @CsvSource({
    "stars,            0.5, 3.5, 5, false, false",
    "mostly zero of 10, 0, 2.8, 10, false, false",
    "percent,          0, 60, 100, false, false",
    "few repeats,      1, 1.2, 5, false, true",
    "orders and returns, -900, 9, 900, false, true",
    "ones,             1, 1, 1, true, false"
  })
  void tellsCountsFromRatings(
      String kind, double min, double mean, double max, boolean isImplicit, boolean areCounts) {
    FeedbackPlan plan = FeedbackPlan.of(null, min, mean, max);

    assertThat(plan.isImplicit().value()).as(kind).isEqualTo(isImplicit);
    assertThat(plan.looksLikeCounts()).as(kind).isEqualTo(areCounts);
    assertThat(FeedbackPlan.of(!isImplicit, min, mean, max).isImplicit().value())
        .isEqualTo(!isImplicit);
  }
}
