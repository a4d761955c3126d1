package dev.triptych.core.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DualEquationsTest {

  @ParameterizedTest
  @CsvSource({"0, 16", "1, 16", "10, 16", "11, 17"})
  void itFindsTheSolutionOfTheNormalEquations(int numRows, int size) {
    SplittableRandom random = new SplittableRandom(1);
    double[] source = random.doubles(8 * 16, -1, 1).toArray();
    MatrixRows rows = new MatrixRows();
    rows.resize(numRows);
    for (int e = 0; e < numRows; e++) {
      rows.offsets[e] = 16 * (e % 8);
      rows.first[e] = 1;
      rows.second[e] = random.nextGaussian();
    }
    NormalEquations primal = new NormalEquations(size);
    primal.add(source, rows, 16);
    primal.addToDiagonal(0, 16, 0.3);
    primal.addToDiagonal(16, size, 0.7);
    double[] expected = new double[size];
    primal.solve(expected);
    double[] x = new double[size];

    double decrease = new DualEquations(size).solve(source, rows, 16, 0.3, 0.7, x);

    assertThat(x).containsExactly(expected, within(1e-12));
    assertThat(decrease).isCloseTo(primal.decrease(), within(1e-12));
  }
}
