package dev.triptych.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.sync.JobWorkers.PartialSum;
import java.util.List;
import org.junit.jupiter.api.Test;

class PartialSumTest {
  @Test
  void withoutItsZerosItIsTheSameSumInFewerBytes() {
    double[] gradient = new double[100];
    gradient[3] = 1.5;
    gradient[99] = -2;

    PartialSum sparse = new PartialSum(gradient, List.of());
    assertThat(sparse.numBytes()).isEqualTo(2 * 12);
    assertThat(sparse.toArray()).containsExactly(gradient);
  }

  @Test
  void itStaysDenseWhereThatIsHardlyLarger() {
    double[] gradient = {1, 0, 0, 2, 0, 3};
    assertThat(new PartialSum(gradient, List.of()).numBytes()).isEqualTo(6 * 8);
  }

  @Test
  void sparseAndDenseSumsAddUpInEveryCombination() {
    double[] few = new double[10];
    few[2] = 4;
    double[] many = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10};
    double[] sum = {1, 2, 7, 4, 5, 6, 7, 8, 9, 10};
    assertThat(of(few).plus(of(many)).toArray()).containsExactly(sum);
    assertThat(of(many).plus(of(few)).toArray()).containsExactly(sum);
    assertThat(of(few).plus(of(few)).toArray()[2]).isEqualTo(8);
    assertThat(of(many).plus(of(many)).toArray()[9]).isEqualTo(20);
  }

  private static PartialSum of(double[] gradient) {
    return new PartialSum(gradient.clone(), List.of());
  }
}
