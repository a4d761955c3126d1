package dev.triptych.spark.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.loss.Loss.LabelKind;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClassLabelsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "BINARY|yes,no|no,yes",
        "BINARY|10,9,9.0|9,10",
        "BINARY|True,False|False,True",
        "BINARY|fraud,not fraud|not fraud,fraud",
        "BINARY|1|0,1",
        "CLASS|b,c,a|a,b,c",
        "CLASS|3,1|0,1,2,3",
        "CLASS|1,-1,0|-1,0,1"
      })
  void ordersTheClasses(LabelKind kind, String values, String expected) {
    assertThat(ClassLabels.of("f", List.of(values.split(",")), kind, null, 1000, true).names())
        .containsExactly(expected.split(","));
  }

  @Test
  void thePositiveClassCanBeChosen() {
    ClassLabels classes = ClassLabels.of("f", List.of("0", "1"), LabelKind.BINARY, "0", 1000, true);
    assertThat(classes.indexOf(" 0.0")).isEqualTo(1);
    assertThat(classes.rule(LabelKind.BINARY).map())
        .containsEntry(0.0, 1.0)
        .containsEntry(1.0, -1.0);
    assertThatThrownBy(
            () -> ClassLabels.of("f", List.of("a", "b"), LabelKind.BINARY, "c", 1000, true))
        .hasMessageContaining("--positive-class: expected one of a, b");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1.10,1.1,1.0|1.0,1.1,1.10",
        "003,001,002|001,002,003",
        "62000,40000|40000,62000",
        "2.0,0.0,1.0|0,1,2",
        "1,2,3|1,2,3",
        "1E3,2E1|2E1,1E3"
      })
  void codesInATableKeepTheirSpelling(String values, String expected) {
    assertThat(
            ClassLabels.of("f", List.of(values.split(",")), LabelKind.CLASS, null, 1000, false)
                .names())
        .containsExactly(expected.split(","));
  }

  @Test
  void anotherSpellingMatchesOnlyIfItIsUnambiguous() {
    ClassLabels classes = new ClassLabels(List.of("0.5", "1.1", "1.10"));
    assertThat(List.of("0,50", "1.10", "1.100").stream().map(classes::indexOf))
        .containsExactly(0, 2, -1);
  }
}
