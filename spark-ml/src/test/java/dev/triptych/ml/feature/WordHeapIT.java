package dev.triptych.ml.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.InvalidInputException;
import dev.triptych.testing.JavaProcess;
import dev.triptych.testing.Sampled;
import java.io.IOException;
import java.time.Duration;
import org.apache.spark.ml.feature.Word2VecModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Corpora that MLlib fits in a small heap. */
@Tag("cluster")
class WordHeapIT {
  @ParameterizedTest
  @ValueSource(strings = {"vocabulary", "rare-tokens"})
  @Sampled(1)
  void aSmallHeapGivesAModelOrARefusal(String corpus) throws InterruptedException {
    try (JavaProcess process =
        JavaProcess.of("word-heap", WordHeapIT.class.getName())
            .jvmOptions("-Xmx600m", "-XX:+ExitOnOutOfMemoryError")
            .arguments(corpus)
            .start()) {
      assertThat(process.awaitExit(Duration.ofMinutes(3))).as(process.output()).isZero();
    }
  }

  public static void main(String[] args) throws IOException {
    try (SparkSession spark =
        SparkSession.builder().master("local[2]").config("spark.ui.enabled", false).getOrCreate()) {
      if (args[0].equals("vocabulary")) {
        fitLargeVocabulary(spark);
      } else {
        fitRareTokens(spark);
      }
    }
  }

  private static void fitLargeVocabulary(SparkSession spark) {
    Dataset<Row> rows = sentences(spark, 15_000, "string((id * 10 + k) % 50000)", 10);
    Word2Vec estimator = new Word2Vec().setInputCol("words").setMinCount(1).setMaxIter(1);

    Word2VecModel first = estimator.fit(rows);
    assertThat(estimator.explain(rows)).containsPattern("Cores: +2 per replica");
    assertThat(estimator.fit(rows).findSynonymsArray("7", 3))
        .isEqualTo(first.findSynonymsArray("7", 3));
    assertRefused(estimator.setMode("async"), rows);
    assertRefused(estimator.setMode("gossip"), rows);
  }

  private static void fitRareTokens(SparkSession spark) {
    Dataset<Row> rows =
        sentences(
            spark, 80_000, "if(k < 2, string((id + k) % 100), concat('id', id * 50 + k))", 50);
    Word2Vec estimator = new Word2Vec().setInputCol("words").setMaxIter(1);

    assertThat(estimator.fit(rows).getVectors().count()).isEqualTo(100);
    assertRefused(estimator.setMinCount(1).setVectorSize(2), rows);
  }

  private static Dataset<Row> sentences(SparkSession spark, int count, String word, int length) {
    return spark
        .range(0, count, 1, 2)
        .selectExpr("transform(sequence(0, " + (length - 1) + "), k -> " + word + ") AS words");
  }

  private static void assertRefused(Word2Vec estimator, Dataset<Row> rows) {
    assertThatThrownBy(() -> estimator.fit(rows))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining("raise spark.driver.memory");
  }
}
