package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.testing.SparkSessions;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.commons.io.FileUtils;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.evaluation.RegressionEvaluator;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.regression.LinearRegressionModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Folders that earlier versions wrote still open, and can be continued. */
class LearnerFixturesIT {
  @TempDir Path folder;

  private <M extends org.apache.spark.ml.Model<M>> IncrementalLearner<M> open(String name)
      throws IOException {
    SparkSessions.local2();
    FileUtils.copyDirectory(
        new File("src/test/resources/checkpoints/learner-1", name), folder.toFile());
    return IncrementalLearner.load(folder.toString());
  }

  private static Dataset<Row> ratings() {
    return SparkSessions.local2()
        .range(0, 120, 1, 1)
        .selectExpr(
            "int(id % 12) - 3 AS user",
            "int(id / 12) AS item", "1 + id % 12 / 4 + int(id / 12) / 9 AS rating");
  }

  @Test
  void aSnapshotAndAChangeOfAWideModel() throws IOException {
    IncrementalLearner<LogisticRegressionModel> learner = open("wide");
    Dataset<Row> next = Batches.clicks(100, 1 << 20, 100, 1, 3);
    assertThat(Clicks.logLoss(learner.model(), next)).isCloseTo(0.5873099258937571, within(1e-12));

    learner.update(Batches.clicks(30, 1 << 20, 100, 1, 2), 2);
    learner.update(next, 3);

    assertThat(learner.history().count()).isEqualTo(3);
    assertThat(learner.explain()).contains("half-life of 5 batches");
    assertThat(Clicks.logLoss(learner.model(), next)).isCloseTo(0.4686751991975837, within(1e-4));
  }

  @Test
  void aTableWithCenteredColumnsAndTheFullHessian() throws IOException {
    IncrementalLearner<LinearRegressionModel> learner = open("table");
    Dataset<Row> all = Frames.walks(200, 4, 1);

    learner.update(Batches.split(all, 100).get(1), 2);

    assertThat(learner.model().coefficients().toArray())
        .containsExactly(
            new org.apache.spark.ml.regression.LinearRegression()
                .setRegParam(0.3)
                .fit(all)
                .coefficients()
                .toArray(),
            within(1e-4)); // Both batches have the default tolerance.
  }

  @Test
  void ratingsWithNegativeIds() throws IOException {
    ALSModel model = this.<ALSModel>open("ratings").model();

    assertThat(new RegressionEvaluator().setLabelCol("rating").evaluate(model.transform(ratings())))
        .isCloseTo(0.08219390875603091, within(1e-6));
  }
}
