package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.Test;

class ProblemOptionsTest {
  @Test
  void runsOnDifferentLabelColumnsHaveDifferentDetails() {
    ProblemOptions options = new ProblemOptions();
    options.labelColumn = "clicked";
    Map<String, String> clicked = options.spec("a.csv", 1, new SparkConf()).details();
    options.labelColumn = "bought";
    assertThat(options.spec("a.csv", 1, new SparkConf()).details()).isNotEqualTo(clicked);
  }
}
