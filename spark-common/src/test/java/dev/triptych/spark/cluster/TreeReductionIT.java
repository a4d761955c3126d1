package dev.triptych.spark.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.testing.SparkSessions;
import java.util.List;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TreeReductionIT {
  @ParameterizedTest
  @CsvSource({"2, (((ab)c)((de)f))", "3, (((ab)(cd))(ef))"})
  void largeValuesAreMergedInOrderOnExecutorsAtTheGivenDepth(int depth, String expected) {
    JavaRDD<String> letters =
        SparkSessions.localContext().parallelize(List.of("a", "b", "c", "d", "e", "f"), 6);
    assertThat(
            TreeReduction.reduce(
                letters,
                (a, b) -> TaskContext.get() == null ? "driver" : "(" + a + b + ")",
                1L << 30,
                depth))
        .isEqualTo(expected);
  }
}
