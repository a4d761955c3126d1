package dev.triptych.core.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.loss.Losses;
import dev.triptych.core.model.RatingLoss;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.DoubleRange;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DefaultLambdaTest {
  @ParameterizedTest
  @CsvSource({"0.3 0.2, 0.05", "0.3 0.29 0.4 0.1, 0.4", "0 0.1 0.2 0.3 0.4 0.5, 2.4", "NaN, 0.05"})
  void theSearchEndsAtAClearlyWorsePenalty(String scores, double expected) {
    Iterator<String> next = List.of(scores.split(" ")).iterator();
    assertThat(DefaultLambda.ofEvents(unused -> Double.parseDouble(next.next()), Map.of()).value())
        .isEqualTo(expected);
    assertThat(next).isExhausted();
  }

  @Test
  void aResumedRunKeepsItsPenalty() {
    Map<String, String> manifest =
        Map.of(
            "lambda",
            "1.0E-4",
            "rating-loss",
            RatingsFamily.key(RatingLoss.ofMllib(true, 2, 0.05)));
    assertThat(DefaultLambda.ofEvents(penalty -> penalty, manifest).value()).isEqualTo(0.05);
    assertThat(lambda("poisson", false, 7, manifest)).isEqualTo(1e-4);
  }

  private static double lambda(
      String loss, boolean hasFactors, double unit, Map<String, String> manifest) {
    // The labels are 0 and the unit, equally often.
    FeatureStatistics labels =
        FeatureStatistics.ofOnes(2000, new int[] {1000}).scaled(new double[] {unit});
    Choice<Double> adapted =
        DefaultLambda.ofLabels(
            1e-4, Losses.byName(loss).orElseThrow(), hasFactors, labels, manifest);
    return adapted == null ? 1e-4 : adapted.value();
  }

  @Property(tries = 20, seed = "1")
  void thePenaltyScalesAsItsLossDoes(@ForAll @DoubleRange(min = 3, max = 1e9) double unit) {
    Percentage rounding = Percentage.withPercentage(1);
    assertThat(lambda("poisson", false, unit, Map.of())).isCloseTo(5e-5 * unit, rounding);
    assertThat(lambda("huber", false, unit, Map.of())).isCloseTo(2e-4 / unit, rounding);
    assertThat(lambda("linear", true, 1 / unit, Map.of())).isCloseTo(5e-5 / unit, rounding);
    assertThat(lambda("linear", false, 1 / unit, Map.of())).isEqualTo(1e-4);
  }
}
