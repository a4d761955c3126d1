package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.ml.classification.LogisticRegression;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.api.java.function.MapFunction;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.util.LongAccumulator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.jdk.javaapi.CollectionConverters;

@Tag("slow")
@Tag("rows")
class SharedRowsIT {
  @Test
  void paramMapsReadTheRowsOncePerSetOfColumnsAndGiveTheModelsOfSeparateFits() {
    Dataset<Row> source = Frames.halves(200, 1);
    SparkContext spark = source.sparkSession().sparkContext();
    LongAccumulator numRead = spark.longAccumulator();
    Dataset<Row> rows =
        source.map(
            (MapFunction<Row, Row>)
                row -> {
                  numRead.add(1);
                  return row;
                },
            source.encoder());
    LogisticRegression estimator = new LogisticRegression();
    List<ParamMap> grid =
        List.of(
            new ParamMap().put(estimator.regParam().w(0.1)),
            new ParamMap().put(estimator.mode().w("gossip")),
            new ParamMap().put(estimator.weightCol().w("weight")),
            new ParamMap().put(estimator.standardization().w(false)));
    int before = spark.newRddId();

    List<LogisticRegressionModel> models =
        CollectionConverters.asJava(
            estimator.fit(rows, CollectionConverters.asScala(grid).toList()));

    assertThat(numRead.sum()).isEqualTo(2 * 200);
    assertThat(JavaSparkContext.fromSparkContext(spark).getPersistentRDDs().keySet())
        .allMatch(id -> id < before);
    for (int k = 0; k < grid.size(); k++) {
      assertThat(models.get(k).coefficients().toArray())
          .containsExactly(estimator.fit(rows, grid.get(k)).coefficients().toArray(), within(1e-9));
    }
  }

  @Test
  void fitsThatPlanTheSameRowsShareOneCopyAndOthersReplaceIt() {
    Dataset<Row> rows = Frames.halves(200, 1);
    JavaSparkContext spark = JavaSparkContext.fromSparkContext(rows.sparkSession().sparkContext());
    int before = spark.sc().newRddId();
    Supplier<List<Integer>> copies =
        () ->
            spark.getPersistentRDDs().values().stream()
                .filter(rdd -> rdd.id() > before && "training set".equals(rdd.name()))
                .map(JavaRDD::id)
                .toList();
    // Unconverged fits show any difference in the rows, their order or their scale.
    LogisticRegression estimator =
        new LogisticRegression().setMode("gossip").setEpochs(1).setRefinement(false);
    List<ParamMap> grid =
        List.of(
            new ParamMap().put(estimator.regParam().w(0.1)),
            new ParamMap().put(estimator.regParam().w(0.01)),
            new ParamMap().put(estimator.seed().w(5L)),
            new ParamMap().put(estimator.seed().w(5L)).put(estimator.standardization().w(false)));
    List<List<Integer>> cached = new ArrayList<>();
    List<Vector> coefficients = new ArrayList<>();

    try (SharedRows shared = SharedRows.of(rows)) {
      for (ParamMap params : grid) {
        coefficients.add(estimator.fit(shared.dataset(), params).coefficients());
        cached.add(copies.get());
      }
    }

    assertThat(cached).allMatch(ids -> ids.size() == 1);
    assertThat(cached.get(1)).isEqualTo(cached.get(0));
    assertThat(cached.subList(1, grid.size())).doesNotHaveDuplicates();
    assertThat(copies.get()).isEmpty();
    assertThat(coefficients)
        .isEqualTo(grid.stream().map(each -> estimator.fit(rows, each).coefficients()).toList());
  }
}
