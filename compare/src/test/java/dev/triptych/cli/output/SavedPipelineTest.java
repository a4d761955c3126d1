package dev.triptych.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.spark.read.DateOrder;
import dev.triptych.spark.read.DecimalMark;
import dev.triptych.spark.table.FeatureColumn;
import dev.triptych.spark.table.InputSchema;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SavedPipelineTest {
  @Test
  void onlyAColumnOfTimestampsIsMarkedAsUtc(@TempDir Path folder) throws IOException {
    InputSchema schema =
        new InputSchema(
            List.of("label", "hour", "plan"),
            true,
            "label",
            List.of(),
            List.of(
                new FeatureColumn("plan", FeatureColumn.Kind.ONE_HOT, 1, 0, List.of("a"), false),
                new FeatureColumn("hour", FeatureColumn.Kind.HASHED, 0, 0, List.of(), true)),
            8,
            DecimalMark.POINT,
            List.of(),
            1);
    Location location = Location.of("--model", folder.toString(), new SparkConf());

    new SavedPipeline(location, schema).writeSchema();

    assertThat(SavedPipeline.find(location, null).schema()).isEqualTo(schema);
    assertThat(folder.resolve("input.json")).content().containsOnlyOnce("inUtc");
    Location fixture =
        Location.of("--model", "src/test/resources/input-schema-1-utc", new SparkConf());
    assertThat(SavedPipeline.find(fixture, null).schema()).isEqualTo(schema);
    assertThat(folder.resolve("input.json")).content().contains("\"version\" : 1");
  }

  @Test
  void unitsTextDatesAndTheExposureNeedTheSecondVersion(@TempDir Path folder) throws IOException {
    Path fixture = Path.of("src/test/resources/input-schema-2");
    InputSchema schema =
        SavedPipeline.find(Location.of("--model", fixture.toString(), new SparkConf()), null)
            .schema();

    new SavedPipeline(Location.of("--model", folder.toString(), new SparkConf()), schema)
        .writeSchema();

    assertThat(schema.exposure()).isEqualTo("years");
    assertThat(schema.features().get(0).unit()).isEqualTo("%");
    assertThat(schema.features().get(1).date().order()).containsExactly(DateOrder.DMY);
    assertThat(schema.features().get(2).words().idf()).hasSize(8);
    assertThat(folder.resolve("input.json")).hasSameTextualContentAs(fixture.resolve("input.json"));
  }

  @Test
  void datesWithZoneNamesNeedTheThirdVersion(@TempDir Path folder) throws IOException {
    Path fixture = Path.of("src/test/resources/input-schema-3");
    InputSchema schema =
        SavedPipeline.find(Location.of("--model", fixture.toString(), new SparkConf()), null)
            .schema();

    new SavedPipeline(Location.of("--model", folder.toString(), new SparkConf()), schema)
        .writeSchema();

    assertThat(schema.features())
        .extracting(FeatureColumn::refusesInstants)
        .containsExactly(true, false);
    assertThat(folder.resolve("input.json")).hasSameTextualContentAs(fixture.resolve("input.json"));
  }

  @Test
  void tagsAndNestedFieldsNeedTheFourthVersion(@TempDir Path folder) throws IOException {
    Path fixture = Path.of("src/test/resources/input-schema-4");
    InputSchema schema =
        SavedPipeline.find(Location.of("--model", fixture.toString(), new SparkConf()), null)
            .schema();

    new SavedPipeline(Location.of("--model", folder.toString(), new SparkConf()), schema)
        .writeSchema();

    assertThat(schema.features().get(0).separator()).isEqualTo("|");
    assertThat(schema.features().get(1).path()).containsExactly("shop", "size");
    assertThat(folder.resolve("input.json")).hasSameTextualContentAs(fixture.resolve("input.json"));
  }

  @Test
  void codesAndUnixTimesNeedTheFifthVersion(@TempDir Path folder) throws IOException {
    Path fixture = Path.of("src/test/resources/input-schema-5");
    InputSchema schema =
        SavedPipeline.find(Location.of("--model", fixture.toString(), new SparkConf()), null)
            .schema();
    new SavedPipeline(Location.of("--model", folder.toString(), new SparkConf()), schema)
        .writeSchema();

    assertThat(schema.features().get(0).keepsSpelling()).isTrue();
    assertThat(schema.features().get(1).unit()).isEqualTo("ms");
    assertThat(folder.resolve("input.json")).hasSameTextualContentAs(fixture.resolve("input.json"));
  }
}
