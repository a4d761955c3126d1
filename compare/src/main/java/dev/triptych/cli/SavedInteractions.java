package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.triptych.experiment.LoadedRatings;
import dev.triptych.spark.model.TopLists;
import dev.triptych.spark.table.InputSchema;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/**
 * The users and items of a matrix factorization, as Parquet tables in {@code OUT/interactions}.
 * Both have the model's {@code id} and the input's {@code name}. Users also have the items that
 * they have {@code seen}, and items their {@code popularity}.
 *
 * @param userColumn its name in the training data, as for the item
 * @param feedback null if an earlier release wrote the folder
 */
record SavedInteractions(
    Location folder, String userColumn, String itemColumn, @Nullable Feedback feedback) {
  private static final String FOLDER = "interactions";
  private static final String COLUMNS_FILE = "columns.json";
  private static final int VERSION = 1;
  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * How further rows are read and solved.
   *
   * @param columns those of the user and the item, and of the values if they count
   * @param implicitLambda null for explicit ratings
   */
  record Feedback(List<String> columns, @Nullable Double implicitLambda) {}

  /** Writes the tables, which all modes of a comparison share. */
  static void writeOnce(
      LoadedRatings log, @Nullable Double implicitLambda, InputSchema schema, Location out)
      throws IOException {
    Location folder = out.resolve(FOLDER);
    if (folder.resolve(COLUMNS_FILE).exists()) {
      return;
    }
    SparkSession spark = log.pairs().sparkSession();
    TopLists.joined(TopLists.seen(log.pairs()), log.names("user"))
        .write()
        .mode(SaveMode.Overwrite)
        .parquet(folder.resolve("users").url());
    Dataset<Row> users = spark.read().parquet(folder.resolve("users").url());
    TopLists.joined(TopLists.popularity(users), log.names("item"))
        .write()
        .mode(SaveMode.Overwrite)
        .parquet(folder.resolve("items").url());
    List<String> columns =
        new ArrayList<>(List.of(schema.features().get(0).name(), schema.features().get(1).name()));
    if (log.usesValues()) {
      columns.add(schema.label());
    }
    // Last, because it marks the tables as complete.
    folder
        .resolve(COLUMNS_FILE)
        .write(
            JSON.createObjectNode()
                    .put("version", VERSION)
                    .put("user", schema.hasHeader() ? schema.features().get(0).name() : "user")
                    .put("item", schema.hasHeader() ? schema.features().get(1).name() : "item")
                    .putPOJO("feedback", new Feedback(columns, implicitLambda))
                    .toPrettyString()
                + "\n");
  }

  /** Finds them in the output folder of a training. */
  static SavedInteractions find(Location model) {
    return ModelFiles.reading(model, () -> read(model));
  }

  private static SavedInteractions read(Location model) throws IOException {
    Location file = model.resolve(FOLDER).resolve(COLUMNS_FILE);
    require(model.exists(), "--model: %s: no such folder", model);
    require(
        file.exists(),
        "--model: expected the --out folder of train --problem mf, but %s has no interactions; if an earlier release wrote it, train again",
        model);
    JsonNode columns = JSON.readTree(file.read());
    require(
        columns.path("version").asInt() == VERSION
            && columns.hasNonNull("user")
            && columns.hasNonNull("item"),
        "--model: %s: expected format version %d; upgrade Triptych, or train again",
        file,
        VERSION);
    return new SavedInteractions(
        file.parent(),
        columns.get("user").asText(),
        columns.get("item").asText(),
        JSON.convertValue(columns.get("feedback"), Feedback.class));
  }

  /** Returns the folder of a mode's factors; null stands for the only mode, or else sync. */
  Location weights(@Nullable String mode) throws IOException {
    Location weights = folder.parent().resolve(ModelFiles.WEIGHTS);
    require(weights.exists(), "--model: %s: no such folder", weights);
    return weights.resolve(SavedPipeline.chosenMode(weights.list(), mode));
  }

  /** Reads {@code users} or {@code items}. */
  Dataset<Row> table(SparkSession spark, String name) {
    return ModelFiles.reading(
        folder.resolve(name), () -> spark.read().parquet(folder.resolve(name).url()));
  }
}
