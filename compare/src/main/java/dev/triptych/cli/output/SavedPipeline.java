package dev.triptych.cli.output;

import static dev.triptych.core.InvalidInputException.require;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.table.ClassLabels;
import dev.triptych.spark.table.DateParts;
import dev.triptych.spark.table.FeatureColumn;
import dev.triptych.spark.table.InputSchema;
import dev.triptych.spark.table.Words;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.ml.PipelineModel;
import org.jspecify.annotations.Nullable;

/**
 * A pipeline in {@code OUT/pipeline/MODE}: MLlib's files, and beside them {@code input.json} with
 * the schema of the training data, which plain Spark ignores.
 */
public record SavedPipeline(Location folder, InputSchema schema) {
  static final String FOLDER = "pipeline";

  private static final String SCHEMA_FILE = "input.json";

  /**
   * Version 2 adds units, text, dates and the exposure, version 3 dates that refuse instants,
   * version 4 tags and nested fields, and version 5 Unix times and codes that are equal as numbers.
   * A schema is written with the lowest version that holds it.
   */
  private static final int VERSION = 5;

  private static final ObjectMapper JSON =
      new ObjectMapper()
          .enable(
              DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES,
              DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES);

  // Fields that are stored only if they differ from these, so that earlier releases read the rest.
  private static final JsonNode SCHEMA_DEFAULTS = JSON.valueToTree(Map.of("exposure", ""));
  private static final JsonNode FEATURE_DEFAULTS =
      JSON.valueToTree(
          Map.of(
              "inUtc",
              false,
              "unit",
              "",
              "date",
              DateParts.NONE,
              "words",
              Words.NONE,
              "refusesInstants",
              false,
              "separator",
              "",
              "path",
              List.of()));

  /** Writes the schema. Call it last: it marks the pipeline as complete. */
  void writeSchema() throws IOException {
    JsonNode tree = JSON.valueToTree(schema);
    removeDefaults(tree, SCHEMA_DEFAULTS);
    tree.path("features").forEach(feature -> removeDefaults(feature, FEATURE_DEFAULTS));
    boolean fitsFirstVersion =
        Stream.of("exposure", "unit", "date", "words")
            .allMatch(field -> tree.findValue(field) == null);
    boolean needsFourth =
        schema.features().stream()
            .anyMatch(each -> each.kind() == FeatureColumn.Kind.TAGS || !each.path().isEmpty());
    boolean needsFifth =
        new ClassLabels(schema.classes()).keepsSpelling()
            || schema.features().stream()
                .anyMatch(each -> each.keepsSpelling() || each.hasUnixTimes());
    int version =
        needsFifth
            ? 5
            : needsFourth
                ? 4
                : tree.findValue("refusesInstants") != null ? 3 : fitsFirstVersion ? 1 : 2;
    folder
        .resolve(SCHEMA_FILE)
        .write(
            JSON.createObjectNode().put("version", version).set("schema", tree).toPrettyString()
                + "\n");
  }

  private static void removeDefaults(JsonNode node, JsonNode defaults) {
    for (Map.Entry<String, JsonNode> field : defaults.properties()) {
      if (field.getValue().equals(node.get(field.getKey()))) {
        ((ObjectNode) node).remove(field.getKey());
      }
    }
  }

  private static void addDefaults(JsonNode node, JsonNode defaults) {
    if (node instanceof ObjectNode fields) {
      defaults.properties().forEach(field -> fields.putIfAbsent(field.getKey(), field.getValue()));
    }
  }

  /**
   * Finds a pipeline.
   *
   * @param model the output folder of a training, or one pipeline in it
   * @param mode null for the only one, or else sync
   */
  public static SavedPipeline find(Location model, @Nullable String mode) {
    try {
      require(model.exists(), "--model: %s: no such folder", model);
      Location folder =
          mode == null && model.resolve(SCHEMA_FILE).exists() ? model : choose(model, mode);
      JsonNode file = JSON.readTree(folder.resolve(SCHEMA_FILE).read());
      require(
          file.path("version").asInt() >= 1
              && file.path("version").asInt() <= VERSION
              && file.hasNonNull("schema"),
          "--model: %s: expected format version 1 to %d, got \"%s\"; upgrade Triptych, or train again",
          folder.resolve(SCHEMA_FILE),
          VERSION,
          file.path("version").asText());
      addDefaults(file.get("schema"), SCHEMA_DEFAULTS);
      file.at("/schema/features").forEach(feature -> addDefaults(feature, FEATURE_DEFAULTS));
      return new SavedPipeline(folder, JSON.treeToValue(file.get("schema"), InputSchema.class));
    } catch (IOException e) {
      throw InvalidInputException.because("--model: cannot read " + model, e);
    }
  }

  private static Location choose(Location model, @Nullable String mode) throws IOException {
    Location all = model.resolve(FOLDER);
    List<String> modes =
        all.exists()
            ? all.list().stream().filter(name -> !name.startsWith(".")).toList()
            : List.of();
    require(
        !modes.isEmpty(),
        "--model: expected the --out folder of train, but %s has no pipeline; train a built-in model without --no-weights",
        model);
    return all.resolve(chosenMode(modes, mode));
  }

  /** Returns the given mode, the only one, or else sync. */
  static String chosenMode(List<String> modes, @Nullable String mode) {
    String chosen = mode != null ? mode : modes.size() == 1 ? modes.get(0) : "sync";
    require(
        modes.contains(chosen),
        "--mode: expected one of the saved models: %s",
        String.join(", ", modes));
    return chosen;
  }

  public PipelineModel load() {
    try {
      return PipelineModel.load(folder.url());
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      throw InvalidInputException.because("--model: cannot read " + folder, e);
    }
  }
}
