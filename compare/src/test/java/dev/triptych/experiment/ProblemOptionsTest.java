package dev.triptych.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ProblemOptionsTest {
  @Test
  void runsOnDifferentLabelColumnsHaveDifferentDetails() {
    ProblemOptions options = new ProblemOptions();
    options.labelColumn = "clicked";
    Map<String, String> clicked = options.details(1);
    options.labelColumn = "bought";

    assertThat(options.details(1)).isNotEqualTo(clicked);
  }
}
