package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.ml.regression.EmbeddingRegressionModel;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;
import org.apache.spark.ml.util.DefaultParamsWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;

/** Scores random rows with random tables, which are written as the manual describes them. */
@Tag("slow")
class EmbeddingScoresPropertyIT {
  private static final List<Long> VISITORS =
      Arrays.asList(null, 0L, 7L, -7L, Long.MIN_VALUE, Long.MAX_VALUE);
  private static final List<String> ADS =
      Arrays.asList(null, "", "7", "007", "null", "a", "A", "é", " a");
  private static final List<Integer> TOPICS = Arrays.asList(null, 0, 1, 7, -1);

  private final SparkSession spark = SparkSessions.local();

  private static <T> T any(List<T> values, Random random) {
    return values.get(random.nextInt(values.size()));
  }

  private static Row entry(String column, Object id, boolean isShared, int factors, Random random) {
    float[] values = new float[factors];
    IntStream.range(0, factors).forEach(f -> values[f] = (float) random.nextGaussian());
    return RowFactory.create(
        column, Objects.toString(id, null), 1L, (float) random.nextGaussian(), values, isShared);
  }

  /** About half of the IDs have an entry. */
  private void saveModel(Path folder, int factors, Random random) throws IOException {
    List<Row> entries = new ArrayList<>();
    new TreeMap<String, List<?>>(Map.of("visitor", VISITORS, "ad", ADS, "topics", TOPICS))
        .forEach(
            (column, ids) -> {
              entries.add(entry(column, null, true, factors, random));
              ids.stream()
                  .filter(id -> random.nextBoolean())
                  .forEach(id -> entries.add(entry(column, id, false, factors, random)));
            });
    new DefaultParamsWriter(
            new EmbeddingRegressionModel("model").setIdCols("visitor", "ad", "topics"))
        .overwrite()
        .save(folder.toString());
    spark
        .createDataFrame(
            entries,
            StructType.fromDDL(
                "`column` STRING, id STRING, count BIGINT, weight FLOAT, factors ARRAY<FLOAT>, shared BOOLEAN"))
        .write()
        .parquet(folder + "/embeddings");
    Files.writeString(
        folder.resolve("model.json"),
        """
        {"formatVersion": 1, "columns": ["visitor", "ad", "topics"], "numIdColumns": 3, \
        "numEntries": %s, "factorSize": %s, "intercept": %s, \
        "featureScales": [], "centeredFeatures": [], "featureMeans": []}"""
            .formatted(entries.size(), factors, random.nextGaussian()));
  }

  private Dataset<Row> events(Random random) {
    List<Row> rows = new ArrayList<>();
    for (int event = 0; event < 200; event++) {
      Object[] topics =
          Stream.generate(() -> any(TOPICS, random)).limit(random.nextInt(5)).toArray();
      rows.add(
          RowFactory.create(
              event, any(VISITORS, random), any(ADS, random), event % 9 == 0 ? null : topics));
    }
    return spark.createDataFrame(
        rows, StructType.fromDDL("event INT, visitor BIGINT, ad STRING, topics ARRAY<INT>"));
  }

  @Property(seed = "1", tries = 4, shrinking = ShrinkingMode.OFF)
  void transformAndTheManualsSqlFollowTheFormula(
      @ForAll @IntRange(max = 12) int factors, @ForAll long seed) throws IOException {
    Random random = new Random(seed);
    Path folder = Files.createTempDirectory(Path.of("target"), "embeddings").toAbsolutePath();
    saveModel(folder, factors, random);
    Dataset<Row> events = events(random);
    events.createOrReplaceTempView("events");
    String query = Files.readString(Path.of("../docs/models/ids.md")).split("\"\"\"")[1];
    EmbeddingRegressionModel model = EmbeddingRegressionModel.load(folder.toString());

    double[] expected = EmbeddingsIT.byFormula(model, events);

    assertThat(EmbeddingsIT.predictions(model, events)).containsExactly(expected, within(1e-9));
    assertThat(
            spark
                .sql(query.replace("/tmp/clicks", folder.toString()))
                .orderBy("event")
                .collectAsList()
                .stream()
                .mapToDouble(row -> row.getDouble(1))
                .toArray())
        .containsExactly(expected, within(1e-9));
  }
}
