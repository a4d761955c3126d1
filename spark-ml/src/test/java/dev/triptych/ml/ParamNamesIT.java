package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchException;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.ml.classification.LinearSVC;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.classification.MultilayerPerceptronClassifier;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.ml.regression.FMRegressor;
import dev.triptych.ml.regression.GeneralizedLinearRegression;
import dev.triptych.ml.regression.LinearRegression;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.Estimator;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("slow")
class ParamNamesIT {
  private static final Dataset<Row> DATA =
      Frames.classes(40, 2, 7)
          .selectExpr("*", "cast(label as int) as user", "0 as item", "label as rating");

  static Stream<ModeParams<?>> estimators() {
    return Stream.of(
        new LogisticRegression(),
        new LinearSVC(),
        new FMClassifier(),
        new MultilayerPerceptronClassifier().setLayers(new int[] {6, 3, 2}),
        new LinearRegression(),
        new GeneralizedLinearRegression(),
        new FMRegressor(),
        new ALS());
  }

  @ParameterizedTest
  @MethodSource("estimators")
  void everyEstimatorNamesItsParams(ModeParams<?> estimator) {
    estimator.setMode("gossip");
    estimator.setTopology("rnig");
    assertThatThrownBy(() -> ((Estimator<?>) estimator).fit(DATA))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageStartingWith("topology: unknown value \"rnig\"");
    assertThat(ParamNames.NAMES.values()).allMatch(estimator::hasParam);
  }

  @Test
  void settingsInsideAMessageAreNamedToo() {
    LogisticRegression estimator =
        new LogisticRegression().setMode("async").setOptimizer("ftrl").setSchedule("inverse-sqrt");
    assertThatThrownBy(() -> estimator.fit(DATA))
        .hasMessageStartingWith("schedule: optimizer ftrl needs constant");
  }

  @Test
  void pathsAreNotRewritten(@TempDir Path folder) {
    String path = folder.resolve("--resume").toString();
    assertThatThrownBy(() -> new LogisticRegression().setResumeFrom(path).fit(DATA))
        .hasMessageStartingWith("resumeFrom: no checkpoint in " + path);
  }

  @Test
  void anErrorFromATaskIsUnwrapped() {
    JavaRDD<Row> rows = DATA.sparkSession().range(0, 1, 1, 1).toDF().javaRDD();
    Exception failure =
        catchException(
            () ->
                rows.foreach(
                    row -> InvalidInputException.require(false, "%s: %s", Setting.WORKERS, row)));
    assertThatThrownBy(() -> ParamNames.rethrow(failure)).hasMessage("numWorkers: [0]");
  }

  @Test
  void otherFailuresPassUnchanged() {
    for (Exception failure : List.of(new Exception("--resume"), new InvalidInputException("--x"))) {
      assertThatThrownBy(() -> ParamNames.rethrow(failure)).isSameAs(failure);
    }
  }
}
