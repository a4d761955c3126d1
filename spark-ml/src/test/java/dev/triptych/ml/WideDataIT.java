package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.ml.classification.LinearSVC;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.regression.GeneralizedLinearRegression;
import dev.triptych.ml.regression.LinearRegression;
import dev.triptych.testing.SparkSessions;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.linalg.SparseVector;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Far more features than any row stores, most of which never occur. */
@Tag("slow")
class WideDataIT {
  private static final int SPREAD = 30_000;

  /** Whatever the penalty: that of wide rows is taken on weights of another scale. */
  @ParameterizedTest
  @ValueSource(doubles = {0, 0.5})
  void featuresThatNeverOccurChangeNothing(double elasticNet) {
    Dataset<Row> narrow = Frames.classes(80, 2, 8);
    LogisticRegression estimator =
        new LogisticRegression()
            .setRegParam(0.01)
            .setElasticNetParam(elasticNet)
            .setTol(1e-10)
            .setWeightCol("weight");
    LogisticRegressionModel expected = estimator.fit(narrow);
    LogisticRegressionModel model = estimator.fit(spread(narrow, SPREAD).repartition(2));
    Vector coefficients = model.coefficients();
    assertThat(coefficients.size()).isEqualTo(SPREAD * expected.numFeatures());
    for (int j = 0; j < expected.numFeatures(); j++) {
      assertThat(coefficients.apply(SPREAD * j))
          .isCloseTo(expected.coefficients().apply(j), within(1e-6));
    }
    assertThat(coefficients.numNonzeros()).isEqualTo(expected.coefficients().numNonzeros());
    assertThat(model.intercept()).isCloseTo(expected.intercept(), within(1e-6));
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void modelParallelismFitsTheSameModelWithoutADenseVector(int numClasses) {
    Dataset<Row> narrow = Frames.classes(80, numClasses, 8);
    LogisticRegression estimator =
        new LogisticRegression().setRegParam(0.01).setTol(1e-10).setWeightCol("weight");
    LogisticRegressionModel expected = estimator.fit(narrow);
    int spread = 600_000_000 / expected.numFeatures(); // More than the test's heap could hold.

    LogisticRegressionModel model =
        estimator.setSyncParallelism("model").setNumWorkers(3).fit(spread(narrow, spread));

    assertThat(RunSummary.of(model.summary()).run().settings())
        .containsEntry("parallelism", "model");
    assertThat(model.numFeatures()).isEqualTo(spread * expected.numFeatures());
    for (int k = 0; k < expected.coefficientMatrix().numRows(); k++) {
      for (int j = 0; j < expected.numFeatures(); j++) {
        assertThat(model.coefficientMatrix().apply(k, spread * j))
            .isCloseTo(expected.coefficientMatrix().apply(k, j), within(1e-6));
      }
    }
    assertThat(model.interceptVector().toArray())
        .containsExactly(expected.interceptVector().toArray(), within(1e-6));
  }

  @Test
  void anInitialModelIsTheStartWithoutADenseVector() {
    Dataset<Row> narrow = Frames.classes(80, 3, 8);
    int spread = 600_000_000 / narrow.first().<Vector>getAs("features").size();
    Dataset<Row> rows = spread(narrow, spread);
    LogisticRegression estimator = new LogisticRegression().setRegParam(0.01);
    LogisticRegressionModel first = estimator.setMaxIter(3).fit(rows);

    LogisticRegressionModel model = estimator.setMaxIter(0).setInitialModel(first).fit(rows);

    for (int k = 0; k < 3; k++) {
      assertThat(model.coefficientMatrix().apply(k, spread))
          .isNotZero()
          .isCloseTo(first.coefficientMatrix().apply(k, spread), within(1e-9));
    }
    assertThat(model.interceptVector().toArray())
        .containsExactly(first.interceptVector().toArray(), within(1e-9));
  }

  @Test
  void theOtherLinearEstimatorsPlaceTheirCoefficientsAtTheirFeatures() {
    Dataset<Row> narrow = Frames.classes(80, 2, 8);
    LinearSVC svc = new LinearSVC().setRegParam(0.1).setSyncParallelism("model").setMaxIter(5);
    LinearRegression linear = new LinearRegression().setSyncParallelism("model").setTol(1e-10);
    GeneralizedLinearRegression rates =
        new GeneralizedLinearRegression().setSyncParallelism("model");
    rates.setFamily("poisson").setTol(1e-10);

    for (Function<Dataset<Row>, Vector> fit :
        List.<Function<Dataset<Row>, Vector>>of(
            rows -> svc.fit(rows).coefficients(),
            rows -> linear.fit(rows).coefficients(),
            rows -> rates.fit(rows).coefficients())) {
      SparseVector expected = fit.apply(narrow).toSparse();
      SparseVector wide = fit.apply(spread(narrow, SPREAD)).toSparse();

      assertThat(wide.indices())
          .containsExactly(IntStream.of(expected.indices()).map(j -> SPREAD * j).toArray());
      assertThat(wide.values()).isNotEmpty().containsExactly(expected.values(), within(1e-5));
    }
  }

  @Test
  void modelParallelismRefusesWhatItCannotDo() {
    Dataset<Row> rows = Frames.classes(20, 2, 8);

    assertThatThrownBy(() -> new FMClassifier().setSyncParallelism("model").fit(rows))
        .hasMessageStartingWith("syncParallelism model: expected a linear or softmax model");
    assertThatThrownBy(
            () -> new LinearRegression().setSyncParallelism("model").setLoss("huber").fit(rows))
        .hasMessageContaining("loss huber need syncParallelism data");
    assertThatThrownBy(
            () -> new LinearSVC().setSyncParallelism("model").setCheckpointDir("unused").fit(rows))
        .hasMessageStartingWith("syncParallelism model: checkpoints are not supported");
  }

  /** Feature j becomes feature {@code spread * j}. */
  private static Dataset<Row> spread(Dataset<Row> narrow, int spread) {
    List<Row> rows = new ArrayList<>();
    for (Row row : narrow.collectAsList()) {
      SparseVector x = row.<Vector>getAs("features").toSparse();
      int[] indices = x.indices().clone();
      for (int k = 0; k < indices.length; k++) {
        indices[k] *= spread;
      }
      rows.add(
          RowFactory.create(
              row.getAs("label"),
              row.getAs("weight"),
              Vectors.sparse(spread * x.size(), indices, x.values())));
    }
    return SparkSessions.local().createDataFrame(rows, narrow.schema());
  }
}
