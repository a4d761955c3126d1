package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.ml.classification.LinearSVC;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.classification.MultilayerPerceptronClassifier;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.ml.regression.FMRegressor;
import dev.triptych.ml.regression.GeneralizedLinearRegression;
import dev.triptych.ml.regression.LinearRegression;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.PredictionModel;
import org.apache.spark.ml.Predictor;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.param.Params;
import org.apache.spark.ml.util.DefaultParamsWritable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What holds for all estimators. */
class EstimatorsIT {
  private static final Dataset<Row> DATA = Frames.classes(60, 2, 8);

  @TempDir Path folder;

  static Stream<Predictor<?, ?, ?>> estimators() {
    return Stream.of(
        new LogisticRegression().setMaxIter(1).setMode("sync"),
        new LinearSVC().setMaxIter(1).setRegParam(0.25),
        new LinearRegression().setMaxIter(1).setSolver("l-bfgs").setNumWorkers(1),
        new GeneralizedLinearRegression().setFamily("poisson").setMaxIter(1).setMode("async"),
        new FMClassifier().setMaxIter(1).setFactorSize(2).setEpochs(3),
        new FMRegressor().setMaxIter(1).setFactorSize(2).setTopology("complete"),
        new MultilayerPerceptronClassifier().setMaxIter(1).setLayers(new int[] {6, 2, 2}));
  }

  @ParameterizedTest
  @MethodSource("estimators")
  @Tag("slow")
  void aModelObeysTheParamsOfItsEstimator(Predictor<?, ?, ?> estimator) {
    PredictionModel<?, ?> model = (PredictionModel<?, ?>) estimator.fit(DATA);
    assertThat(model.uid()).isEqualTo(estimator.uid());
    ParamMap otherColumn = new ParamMap().put(estimator.predictionCol(), "guess");
    assertThat(model.transform(DATA, otherColumn).columns()).contains("guess");
  }

  static Stream<Estimator<?>> estimatorsAndRecommenders() {
    return Stream.concat(estimators(), Stream.of(new ALS().setMode("gossip").setRank(2)));
  }

  @ParameterizedTest
  @MethodSource("estimatorsAndRecommenders")
  void anEstimatorComesBackWithItsParams(Estimator<?> estimator) throws Exception {
    String path = folder.resolve(estimator.uid()).toString();
    ((DefaultParamsWritable) estimator).save(path);
    ModeParams<?> loaded =
        (ModeParams<?>) estimator.getClass().getMethod("load", String.class).invoke(null, path);
    assertThat(loaded).isExactlyInstanceOf(estimator.getClass());
    assertThat(loaded.uid()).isEqualTo(estimator.uid());
    assertThat(values(loaded)).isEqualTo(values(estimator));
  }

  private static Map<String, String> values(Params params) {
    Map<String, String> values = new HashMap<>();
    for (Param<?> param : params.params()) {
      if (params.isDefined(param)) {
        values.put(param.name(), encoded(params, param));
      }
    }
    return values;
  }

  private static <T> String encoded(Params params, Param<T> param) {
    return param.jsonEncode(params.getOrDefault(param));
  }
}
