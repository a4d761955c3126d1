package dev.triptych.core.family.ratings;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DefaultLambdaTest {
  @ParameterizedTest
  @CsvSource({"0.3 0.2, 0.05", "0.3 0.29 0.4 0.1, 0.4", "0 0.1 0.2 0.3 0.4 0.5, 2.4", "NaN, 0.05"})
  void theSearchEndsAtAClearlyWorsePenalty(String scores, double expected) {
    Iterator<String> next = List.of(scores.split(" ")).iterator();
    assertThat(FeedbackPlan.lambda(unused -> Double.parseDouble(next.next()), Map.of()).value())
        .isEqualTo(expected);
    assertThat(next).isExhausted();
  }

  @Test
  void aResumedRunKeepsItsPenalty() {
    Map<String, String> manifest =
        Map.of("rating-loss", RatingsFamily.key(RatingLoss.ofMllib(true, 2, 0.05)));
    assertThat(FeedbackPlan.lambda(penalty -> penalty, manifest).value()).isEqualTo(0.05);
  }
}
