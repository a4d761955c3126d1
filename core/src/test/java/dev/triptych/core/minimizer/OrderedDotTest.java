package dev.triptych.core.minimizer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

class OrderedDotTest {
  @Test
  void multipliesOnlyTheGivenRange() {
    double[] a = {9, 1, 2, 3, 4, 5, 9};
    double[] b = {9, 5, 4, 3, 2, 1, 9};

    assertThat(OrderedDot.of(a, b, 1, 5)).isEqualTo(35);
  }

  @Test
  void minimizerAddsEveryFourthProductFirst() {
    double[] ones = new double[64];
    Arrays.fill(ones, 1);
    double[] terms = new double[64];
    terms[0] = 1e17;
    terms[4] = -1e17;
    terms[32] = 1;

    // With a wider stride, 1e17 absorbs the 1 before it is canceled.
    assertThat(Pairs.dot(terms, ones)).isEqualTo(1);
  }
}
