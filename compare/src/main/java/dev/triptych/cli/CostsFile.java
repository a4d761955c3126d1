package dev.triptych.cli;

import com.fasterxml.jackson.databind.JsonNode;
import dev.triptych.cli.output.Text;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.Scatter;
import java.nio.file.Path;

/** {@code costs.yaml}: what things take on a cluster, for people to read and change. */
final class CostsFile {
  static final String NAME = "costs.yaml";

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
              (int) number(root, "network", "workersPerHost")));
    } catch (InvalidInputException e) {
      throw new InvalidInputException(file + ": " + e.getMessage(), e);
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
   * @param where it was measured
   */
  static String text(Costs costs, String where) {
    Costs.Compute compute = costs.compute();
    Costs.Software software = costs.software();
    Costs.Network network = costs.network();
    return Text.text(
        """
        # Cluster cost model, in seconds, for bin/triptych simulate --costs.
        # Measured on %s. You can edit these values.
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
        network.workersPerHost());
  }
}
