package dev.triptych.core.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.InvalidInputException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class QualityTargetTest {
  @ParameterizedTest
  @CsvSource({
    "AUC=0.8, true", "auc=.81, false", "accuracy=0.7, true", "rmse=0.7, false",
    "rmse=0.8, true", "deviance=9e-1, true", "loss=0.5, true", "loss=0.4, false"
  })
  void scoresMustRiseAndErrorsFall(String text, boolean isReached) {
    QualityTarget target = QualityTarget.parse(text);

    assertThat(target.isReached(new Validation(0.5, 0.8))).isEqualTo(isReached);
    assertThat(QualityTarget.parse(target.toString())).isEqualTo(target);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "auc",
        "auc=",
        "auc=80",
        "auc=0,8",
        "r2=0.5",
        "loss=NaN",
        "loss=-1",
        "loss=1e999",
        "a=b=c"
      })
  void otherTextIsRefused(String text) {
    assertThatThrownBy(() -> QualityTarget.parse(text)).isInstanceOf(InvalidInputException.class);
  }

  @Test
  void aLossScalesWithTheSquareOfTheLabels() {
    assertThat(QualityTarget.parse("loss=8").inUnit(2).value()).isEqualTo(2);
    assertThat(QualityTarget.parse("rmse=8").inUnit(2).value()).isEqualTo(4);
  }
}
