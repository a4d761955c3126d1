package dev.triptych.async.api;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.plugin.ServerDirectory;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.ShardPlacement;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.Stragglers;
import dev.triptych.spark.transport.Address;
import java.time.Duration;
import java.util.List;

/**
 * Settings of a custom training loop. Without addresses, the servers run in the executors if the
 * plugin is active, and otherwise in the driver.
 *
 * @deprecated Pass the sizes or {@link AsyncSettings} to {@code ParameterRun.open}.
 */
@Deprecated
public record ParameterRunSettings(
    int numParameters,
    int numWorkers,
    int servers,
    List<Address> addresses,
    Optimizer optimizer,
    StepSize stepSize,
    Consistency consistency,
    Duration maxWait) {
  public ParameterRunSettings {
    addresses = List.copyOf(addresses);
    if (numParameters < 1 || numWorkers < 1) {
      throw new IllegalArgumentException(
          "a run needs parameters and workers, got %d and %d".formatted(numParameters, numWorkers));
    }
    if (servers < 1 || servers > numParameters) {
      throw new IllegalArgumentException(
          "%d servers for %d parameters".formatted(servers, numParameters));
    }
    if (!addresses.isEmpty() && addresses.size() != servers) {
      throw new IllegalArgumentException(
          "%d servers, but %d addresses".formatted(servers, addresses.size()));
    }
    if (maxWait.isNegative() || maxWait.isZero()) {
      throw new IllegalArgumentException("maxWait must be positive, got " + maxWait);
    }
  }

  public static ParameterRunSettings of(int numParameters, int numWorkers) {
    return new ParameterRunSettings(
        numParameters,
        numWorkers,
        1,
        List.of(),
        new Sgd(),
        StepSize.constant(0.1),
        Consistency.asp(),
        Duration.ofMinutes(1));
  }

  public ParameterRunSettings withServers(int number) {
    return new ParameterRunSettings(
        numParameters, numWorkers, number, List.of(), optimizer, stepSize, consistency, maxWait);
  }

  public ParameterRunSettings withServers(List<Address> at) {
    return new ParameterRunSettings(
        numParameters, numWorkers, at.size(), at, optimizer, stepSize, consistency, maxWait);
  }

  public ParameterRunSettings withOptimizer(Optimizer other, StepSize otherStepSize) {
    return new ParameterRunSettings(
        numParameters, numWorkers, servers, addresses, other, otherStepSize, consistency, maxWait);
  }

  public ParameterRunSettings withConsistency(Consistency other) {
    return new ParameterRunSettings(
        numParameters, numWorkers, servers, addresses, optimizer, stepSize, other, maxWait);
  }

  public ParameterRunSettings withMaxWait(Duration other) {
    return new ParameterRunSettings(
        numParameters, numWorkers, servers, addresses, optimizer, stepSize, consistency, other);
  }

  AsyncSettings toAsyncSettings() {
    RunSettings run =
        new RunSettings(
            numWorkers,
            Budget.of(1, ParameterRun.MIN_SNAPSHOTS),
            new Steps(1, stepSize, optimizer),
            0,
            Stragglers.none(),
            maxWait);
    if (!addresses.isEmpty()) {
      return AsyncSettings.of(run, ShardPlacement.standalone(addresses), consistency);
    }
    Deployment deployment =
        ServerDirectory.current() == null ? Deployment.DRIVER : Deployment.EXECUTORS;
    return AsyncSettings.of(run, servers, deployment, consistency);
  }
}
