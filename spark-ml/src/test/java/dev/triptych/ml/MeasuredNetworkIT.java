package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.testing.SharedCluster;
import dev.triptych.testing.TemporarySetting;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
@Tag("cluster")
@Tag("extended")
class MeasuredNetworkIT {
  @Test
  void onlyALargeFitWithoutASettingMeasuresTheLink() {
    Dataset<Row> rows = PairwiseClicks.rows(SharedCluster.session(), 20_000, 1);
    SparkContext spark = rows.sparkSession().sparkContext();
    FMClassifier small = PairwiseClicks.machine("gossip").setNumReplicas(2);
    FMClassifier large = PairwiseClicks.machine("gossip").setNumReplicas(2).setFactorSize(1500);

    assertThat(large.explain(rows)).contains("measured links of");
    assertThat(spark.getPersistentRDDs().toString()).doesNotContain("link probe");
    assertThat(small.explain(rows)).contains("message, links of 1 Gbit/s");
    try (TemporarySetting unused = TemporarySetting.slowLinks(spark)) {
      assertThat(large.explain(rows)).contains("message, links of 0.001 Gbit/s");
    }
  }
}
