package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import com.fasterxml.jackson.databind.JsonNode;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.virtual.Calibration;
import dev.triptych.core.virtual.Calibration.Correction;
import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.Costs.Scatter;
import dev.triptych.sync.SyncSettings.Aggregation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** {@code costs.yaml}: what things take on a cluster, for people to read and change. */
final class CostsFile {
  static final String NAME = "costs.yaml";
  private static final String CALIBRATION = "calibration";
  private static final String WEIGHTS = "weights";

  private static final List<String> PLANS =
      Stream.concat(
              Arrays.stream(Aggregation.values()).map(each -> Calibration.sync(each.optionName())),
              Stream.of(Calibration.MODEL_PARALLEL, Calibration.ASYNC, Calibration.GOSSIP))
          .flatMap(plan -> Stream.of(plan, plan + LocalSteps.COSTS_SUFFIX))
          .toList();

  private CostsFile() {}

  /**
   * Reads a file.
   *
   * @throws InvalidInputException if it cannot be read, or a field is missing or none that can be
   */
  static Costs read(Path file) {
    JsonNode root = ConfigFile.parse("--costs", file);
    try {
      return new Costs(
          new Costs.Compute(
              number(root, "compute", "batch"),
              number(root, "compute", "value"),
              Scatter.parse(root.path("compute").path("scatter").asText())),
          new Costs.Software(
              number(root, "software", "job"),
              number(root, "software", "hop"),
              number(root, "software", "push"),
              number(root, "software", "apply"),
              number(root, "software", "gossip"),
              number(root, "software", "value")),
          new Costs.Network(
              number(root, "network", "latency"),
              number(root, "network", "bandwidth"),
              (int) number(root, "network", "workersPerHost")),
          root.has(CALIBRATION) ? calibration(root) : null);
    } catch (InvalidInputException e) {
      throw new InvalidInputException(file + ": " + e.getMessage(), e);
    }
  }

  private static Calibration calibration(JsonNode root) {
    long numWeights = (long) number(root, CALIBRATION, WEIGHTS);
    JsonNode section = root.path(CALIBRATION);
    Map<String, Correction> plans = new HashMap<>();
    for (Map.Entry<String, JsonNode> field : section.properties()) {
      String plan = field.getKey();
      if (!plan.equals(WEIGHTS)) {
        require(
            PLANS.contains(plan),
            "%s: expected %s or one of %s, got \"%s\"",
            CALIBRATION,
            WEIGHTS,
            String.join(", ", PLANS),
            plan);
        plans.put(plan, correction(section, plan));
      }
    }
    return new Calibration(numWeights, plans);
  }

  private static Correction correction(JsonNode section, String plan) {
    double[] values =
        Stream.of("gradient", "messages", "step", "start")
            .mapToDouble(field -> number(section, plan, field))
            .toArray();
    try {
      return new Correction(values[0], values[1], values[2], values[3]);
    } catch (InvalidInputException e) {
      throw new InvalidInputException(plan + "." + e.getMessage(), e);
    }
  }

  private static double number(JsonNode root, String section, String field) {
    String text = root.path(section).path(field).asText();
    try {
      return Double.parseDouble(text);
    } catch (NumberFormatException e) {
      throw new InvalidInputException(
          "%s.%s: expected a number, got \"%s\"".formatted(section, field, text), e);
    }
  }

  /**
   * The file's text.
   *
   * @param where the master of the run that writes it
   */
  static String text(Costs costs, String where) {
    Costs.Compute compute = costs.compute();
    Costs.Software software = costs.software();
    Costs.Network network = costs.network();
    return Choice.text(
            """
        # Cluster cost model, in seconds, for bin/triptych simulate --costs.
        # Written by a run on %s. You can edit these values.
        compute:
          batch: %.2e     # fixed cost per mini-batch
          value: %.2e     # per non-zero value, times the model's weights per feature
          scatter: %s     # or exponential, pareto:2.5, pauses:0.01
        software:           # messages, without the network
          job: %.2e       # a Spark job
          hop: %.2e       # all-reduce: from one task to the next
          push: %.2e      # parameter server: one request and response
          apply: %.2e     # the server's serial share of a push
          gossip: %.2e    # a message to a neighbor
          value: %.2e     # each number in a message
        network:            # between two hosts
          latency: %.2e   # one way
          bandwidth: %.2e # bytes per second, in each direction
          workersPerHost: %d
        """,
            where,
            compute.batch(),
            compute.value(),
            compute.scatter(),
            software.job(),
            software.hop(),
            software.push(),
            software.apply(),
            software.gossip(),
            software.value(),
            network.latency(),
            network.bandwidth(),
            network.workersPerHost())
        + (costs.calibration() == null ? "" : text(costs.calibration()));
  }

  private static String text(Calibration calibration) {
    StringBuilder text =
        new StringBuilder(
            Choice.text(
                """
                # From real runs of one problem. gradient and messages are factors on compute and
                # software; step and start are further seconds per step and per run.
                calibration:
                  weights: %d       # applies only to a model of this size
                """,
                calibration.numWeights()));
    calibration
        .plans()
        .forEach(
            (plan, each) ->
                text.append(
                    Choice.text(
                        "  %s: {gradient: %.2e, messages: %.2e, step: %.2e, start: %.2e}\n",
                        plan, each.gradient(), each.messages(), each.step(), each.start())));
    return text.toString();
  }

  /** Adds the file to a command's results. */
  static void write(ResultFolder folder, Costs costs, String where) throws IOException {
    Files.writeString(folder.local().resolve(NAME), text(costs, where));
    folder.publish();
  }
}
