package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PythonNamesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          false | --budget 2m should settle it.            | budget="2m" should settle it.
          false | try --lambda 0.01.                       | try lambda_=0.01.
          false | try a smaller --step-size                | try a smaller step_size
          true  | try a smaller --step-size or --seeds 5   | try a smaller stepSize or seeds=5
          true  | --batch: not supported with an estimator | batch: not supported with an estimator
          false | no file data/a--b.csv                    | no file data/a--b.csv
          """)
  void optionsBecomeArgumentsOrParams(boolean hasEstimator, String message, String expected) {
    assertThat(new PythonNames(hasEstimator).apply(message)).isEqualTo(expected);
  }
}
