package dev.triptych.ml.regression;

import static org.apache.spark.sql.functions.lit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.spark.read.InternalRows;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.spark.ml.attribute.AttributeGroup;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionModel;
import org.apache.spark.ml.regression.LinearRegressionModel;
import org.apache.spark.ml.regression.LinearRegressionTrainingSummary;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.vectorized.ColumnarRow;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The direct solvers beside MLlib's own estimators, on a Parquet table. */
@Tag("slow")
class LeastSquaresIT {
  @TempDir static Path folder;

  private static Dataset<Row> table;

  /**
   * Dense and sparse vectors with a column of another scale; the singular ones repeat a column and
   * add a constant.
   */
  @BeforeAll
  static void writeTable() {
    Random random = new Random(4);
    List<Row> rows = new ArrayList<>();
    for (int row = 0; row < 400; row++) {
      double[] x = new double[15];
      double density = row < 150 ? 1 : row < 300 ? 0.1 : 0.6;
      Arrays.setAll(
          x, j -> random.nextDouble() < density ? (j == 3 ? 1000 : 1) * random.nextDouble() : 0);
      double mean = 3 + x[0] - x[1] / 2 + x[3] / 2000;
      double[] singular = {x[0], x[1], x[0], 5};
      Vector features = row % 2 == 0 ? Vectors.dense(x) : Vectors.dense(x).compressed();
      rows.add(
          RowFactory.create(
              mean * (0.5 + random.nextDouble()),
              random.nextDouble() < mean / 7 ? 1.0 : 0.0,
              (double) random.nextInt((int) (2 * mean)),
              (double) (row % 4),
              row % 3 * 0.02,
              features,
              Vectors.dense(singular)));
    }
    StructType schema =
        StructType.fromDDL("label DOUBLE, class DOUBLE, count DOUBLE, weight DOUBLE, offset DOUBLE")
            .add("features", SQLDataTypes.VectorType())
            .add("singular", SQLDataTypes.VectorType());
    String path = folder.resolve("table").toString();
    SparkSessions.local().createDataFrame(rows, schema).write().parquet(path);
    SparkSession spark = SparkSessions.local().newSession();
    spark.conf().set("spark.sql.codegen.wholeStage", true); // Spark reads batches only with it.
    table = spark.read().parquet(path);
  }

  private static void assertAgree(double[] ours, double[] mllib) {
    assertThat(ours).hasSameSizeAs(mllib);
    for (int j = 0; j < mllib.length; j++) {
      assertThat(ours[j])
          .as("at %d", j)
          .isCloseTo(mllib[j], within(1e-8 * Math.abs(mllib[j]) + 1e-13));
    }
  }

  private static void assertAgreesWithMllib(GeneralizedLinearRegression estimator) {
    GeneralizedLinearRegressionModel ours = estimator.setTol(1e-10).fit(table);
    GeneralizedLinearRegressionModel mllib =
        estimator
            .copyValues(
                new org.apache.spark.ml.regression.GeneralizedLinearRegression(), ParamMap.empty())
            .setTol(1e-12)
            .setMaxIter(100)
            .fit(table);
    assertThat(estimator.explain(table)).startsWith("Solver:      reweighted least squares");
    assertAgree(ours.coefficients().toArray(), mllib.coefficients().toArray());
    assertThat(ours.intercept()).isCloseTo(mllib.intercept(), within(1e-9));
    assertAgree(
        ours.summary().coefficientStandardErrors(), mllib.summary().coefficientStandardErrors());
    assertAgree(ours.summary().pValues(), mllib.summary().pValues());
  }

  @Test
  void aTweedieModelWithOffsetsAndWeightsIsMllibs() {
    assertAgreesWithMllib(
        new GeneralizedLinearRegression()
            .setFamily("tweedie")
            .setVariancePower(1.5)
            .setLinkPower(0)
            .setLabelCol("count")
            .setWeightCol("weight")
            .setOffsetCol("offset"));
  }

  @ParameterizedTest
  @CsvSource({
    "gaussian, identity, label, offset, true, 0.3",
    "gaussian, log, label, '', false, 0",
    "gaussian, inverse, label, offset, true, 0",
    "binomial, logit, class, offset, true, 0.1",
    "binomial, probit, class, '', false, 0",
    "binomial, cloglog, class, '', true, 0",
    "poisson, log, count, offset, true, 0",
    "poisson, identity, count, '', true, 0",
    "poisson, sqrt, count, '', true, 0.1",
    "gamma, inverse, label, '', true, 0",
    "gamma, identity, label, offset, true, 0",
    "gamma, log, label, offset, false, 0.1"
  })
  @Sampled({1, 4, 7, 10, 12})
  void everyFamilyAndLinkIsMllibs(
      String family, String link, String label, String offset, boolean intercept, double penalty) {
    assertAgreesWithMllib(
        new GeneralizedLinearRegression()
            .setFamily(family)
            .setLink(link)
            .setLabelCol(label)
            .setWeightCol("weight")
            .setOffsetCol(offset)
            .setFitIntercept(intercept)
            .setRegParam(penalty));
  }

  private static LinearRegressionModel byMllib(LinearRegression estimator, Dataset<Row> rows) {
    return estimator
        .copyValues(new org.apache.spark.ml.regression.LinearRegression(), ParamMap.empty())
        .fit(rows);
  }

  private static double[] metrics(LinearRegressionTrainingSummary summary) {
    return new double[] {
      summary.r2(),
      summary.r2adj(),
      summary.meanSquaredError(),
      summary.meanAbsoluteError(),
      summary.explainedVariance(),
      (double) summary.numInstances(),
      (double) summary.degreesOfFreedom()
    };
  }

  @ParameterizedTest
  @CsvSource({"'', true, 0, true", "weight, false, 0.2, false"})
  void aLinearRegressionHasMllibsSummary(
      String weight, boolean intercept, double penalty, boolean standardizes) {
    LinearRegression estimator =
        new LinearRegression()
            .setWeightCol(weight)
            .setFitIntercept(intercept)
            .setRegParam(penalty)
            .setStandardization(standardizes);
    LinearRegressionModel ours = estimator.fit(table);
    LinearRegressionModel mllib = byMllib(estimator, table);
    assertAgree(ours.coefficients().toArray(), mllib.coefficients().toArray());
    assertAgree(
        ours.summary().coefficientStandardErrors(), mllib.summary().coefficientStandardErrors());
    assertAgree(ours.summary().pValues(), mllib.summary().pValues());
    assertAgree(metrics(ours.summary()), metrics(mllib.summary()));
  }

  @Test
  void singularEquationsL1PenaltiesAndConstantLabelsGiveMllibsModel() {
    LinearRegression estimator = new LinearRegression().setWeightCol("weight");
    for (LinearRegression each :
        List.of(
            estimator
                .copy(ParamMap.empty())
                .setRegParam(0.05)
                .setElasticNetParam(0.5)
                .setTol(1e-12),
            (LinearRegression) estimator.copy(ParamMap.empty()).setFeaturesCol("singular"))) {
      assertThat(each.fit(table).coefficients().toArray())
          .containsExactly(byMllib(each, table).coefficients().toArray(), within(1e-6));
    }
    LinearRegressionModel constant = estimator.fit(table.withColumn("label", lit(17)));
    assertThat(constant.coefficients().numNonzeros()).isZero();
    assertThat(constant.intercept()).isEqualTo(17);
  }

  @Test
  @Tag("rows")
  void badInputIsRefusedInMllibsWordsAndLeavesNoCache() {
    int numCaches = table.sparkSession().sparkContext().getPersistentRDDs().size();
    GeneralizedLinearRegression gamma =
        new GeneralizedLinearRegression().setFamily("gamma").setOffsetCol("offset");
    assertThatThrownBy(() -> gamma.fit(table.withColumn("offset", lit(Double.NaN))))
        .hasMessageContaining("Offsets MUST NOT be Null or NaN");
    assertThatThrownBy(() -> gamma.setLabelCol("count").fit(table))
        .hasMessageContaining("Gamma family should be positive, but got 0.0");
    assertThatThrownBy(
            () -> new LinearRegression().setWeightCol("weight").fit(table.where("weight = 0")))
        .hasMessageContaining("Sum of weights cannot be zero");
    assertThat(table.sparkSession().sparkContext().getPersistentRDDs().size())
        .isLessThanOrEqualTo(numCaches);
  }

  @Test
  @Tag("rows")
  void theRowsOverruleTheSizeInTheMetadata() {
    Dataset<Row> rows =
        table.withMetadata("features", new AttributeGroup("features", 14).toMetadata());
    assertAgree(
        new LinearRegression().fit(rows).coefficients().toArray(),
        byMllib(new LinearRegression(), table).coefficients().toArray());
    assertThatThrownBy(() -> new LinearRegression().fit(rows.where("false")))
        .hasMessageContaining("Sum of weights cannot be zero");
  }

  @Test
  @Tag("rows")
  void onlyTheVectorsOfAPlainScanAreViews() {
    Dataset<Row> scan = table.selectExpr("2 * label", "features");
    assertThat(
            InternalRows.withVectorViews(scan)
                .map(row -> row.getStruct(1, 4) instanceof ColumnarRow)
                .collect())
        .hasSize(400)
        .containsOnly(true);
    assertThat(
            InternalRows.withVectorViews(scan.where("weight > 0"))
                .map(row -> row.getStruct(1, 4) instanceof ColumnarRow)
                .collect())
        .hasSize(300)
        .containsOnly(false);
  }

  /** Other writers than Spark can store them, and MLlib reads them as 0. */
  @Test
  @Tag("rows")
  void nullElementsOfAVectorAreZeros() {
    String path = folder.resolve("nulls").toString();
    table
        .sparkSession()
        .range(0, 9000, 1, 1)
        .selectExpr(
            "double(id % 7) AS label",
            "named_struct('type', 1Y, 'size', int(null), 'indices', cast(null AS array<int>), 'values', array(if(id % 7 = 0, null, double(id % 7)))) AS features")
        .write()
        .parquet(path);
    Dataset<Row> rows =
        table
            .sparkSession()
            .read()
            .schema(table.select("label", "features").schema())
            .parquet(path);
    assertThat(new LinearRegression().fit(rows).summary().meanSquaredError()).isLessThan(1e-20);
  }
}
