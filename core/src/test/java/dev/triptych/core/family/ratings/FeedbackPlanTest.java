package dev.triptych.core.family.ratings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FeedbackPlanTest {
  @ParameterizedTest
  @CsvSource({
    "_c2,    0.5, 3.5, 5,    false",
    "_c2,    0,   60,  100,  false",
    "_c2,    1,   18,  900,  true",
    "rating, 0,   2.8, 10,   false",
    "stars,  1,   1.2, 5,    false",
    "rating, 0.3, 2,   40.7, false",
    "rating, 1,   1,   1,    true",
    "plays,  1,   3,   5,    true",
    "Quantity, -900, 9, 900, true"
  })
  void theNameOrTheValuesTellCountsFromRatings(
      String column, double min, double mean, double max, boolean isImplicit) {
    assertThat(FeedbackPlan.of(null, column, min, mean, max).isImplicit().value())
        .isEqualTo(isImplicit);
    assertThat(FeedbackPlan.of(!isImplicit, column, min, mean, max).isImplicit().value())
        .isEqualTo(!isImplicit);
  }

  @ParameterizedTest
  @CsvSource({"_c2, 1, 1.2, 5", "_c2, -900, 9, 900", "_c2, 0.1, 48, 9000.5", "rating, 1, 18, 900"})
  void otherwiseTheOptionIsNeeded(String column, double min, double mean, double max) {
    assertThatThrownBy(() -> FeedbackPlan.of(null, column, min, mean, max))
        .hasMessageContaining("--feedback");
  }
}
