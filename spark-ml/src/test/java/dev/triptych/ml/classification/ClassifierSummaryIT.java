package dev.triptych.ml.classification;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.ml.Frames;
import dev.triptych.ml.SharedRows;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import org.apache.spark.ml.classification.BinaryLogisticRegressionSummary;
import org.apache.spark.ml.classification.ClassificationSummary;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** As in MLlib, a classifier's metrics read the files that the table had during the fit. */
@Tag("slow")
@Tag("rows")
class ClassifierSummaryIT {
  private static final SparkSession SPARK = SparkSessions.local();
  private static final Dataset<Row> DATA = Frames.halves(200, 5).withColumnRenamed("label", "y");

  private final LogisticRegression logistic =
      new LogisticRegression().setLabelCol("y").setWeightCol("weight").setMaxIter(5);

  @TempDir Path folder;

  @BeforeEach
  void createTable() {
    DATA.write().option("path", folder.resolve("table").toString()).saveAsTable("clicks");
  }

  @AfterEach
  void dropTable() {
    SPARK.sql("DROP TABLE clicks");
  }

  @Test
  void metricsIgnoreRowsAppendedAfterTheFit() {
    Dataset<Row> table = SPARK.table("clicks");
    var mllib =
        new org.apache.spark.ml.classification.LogisticRegression()
            .setLabelCol("y")
            .setMaxIter(1)
            .fit(table);
    var ours = logistic.fit(table);
    var svm = new LinearSVC().setLabelCol("y").setWeightCol("weight").setMaxIter(5).fit(table);
    var machine = new FMClassifier().setLabelCol("y").setMaxIter(5).fit(table);
    var network =
        new MultilayerPerceptronClassifier()
            .setLabelCol("y")
            .setLayers(new int[] {4, 2, 2})
            .setMaxIter(5)
            .fit(table);

    appendWrongLabels();

    assertSameAccuracy(mllib.summary(), mllib.evaluate(DATA));
    assertSameAccuracy(ours.summary(), ours.evaluate(DATA));
    assertSameAccuracy(svm.summary(), svm.evaluate(DATA));
    assertSameAccuracy(machine.summary(), machine.evaluate(DATA));
    assertSameAccuracy(network.summary(), network.evaluate(DATA));
  }

  @Test
  void aFitOnSharedRowsDescribesThemUnderTheUsersColumnNames() {
    LogisticRegressionModel model;
    try (SharedRows shared = SharedRows.of(SPARK.table("clicks"))) {
      model = logistic.fit(shared.dataset());
    }

    appendWrongLabels();

    BinaryLogisticRegressionSummary actual = model.binarySummary();
    BinaryLogisticRegressionSummary expected = model.evaluate(DATA).asBinary();
    assertThat(actual.areaUnderROC()).isCloseTo(expected.areaUnderROC(), within(1e-12));
    assertThat(actual.predictions().columns()).isEqualTo(expected.predictions().columns());
    assertThat(new String[] {actual.labelCol(), actual.weightCol(), actual.featuresCol()})
        .containsExactly("y", "weight", "features");
  }

  @Test
  void replacedFilesAreReportedAsUnreadable() {
    LogisticRegressionModel model = logistic.fit(SPARK.table("clicks"));

    DATA.write().mode("overwrite").insertInto("clicks");

    assertThat(model.summary().totalIterations()).isPositive();
    assertThatThrownBy(() -> model.summary().accuracy()).hasMessageContaining("FAILED_READ_FILE");
  }

  private static void appendWrongLabels() {
    DATA.selectExpr("1 - y", "weight", "features").write().insertInto("clicks");
  }

  private static void assertSameAccuracy(
      ClassificationSummary actual, ClassificationSummary expected) {
    assertThat(actual.accuracy())
        .as(actual.getClass().getSimpleName())
        .isGreaterThan(0.6)
        .isCloseTo(expected.accuracy(), within(1e-12));
  }
}
