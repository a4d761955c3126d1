package dev.triptych.async.api;

import dev.triptych.async.client.ParameterServerException;
import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.plugin.ServerDirectory;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.RangePartition;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.shard.ShardFunction;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.Durability;
import dev.triptych.async.train.RunServers;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.Stragglers;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import org.apache.spark.SparkContext;

/**
 * A run of one's own as the driver sees it: opens the parameters on their servers, all zero, hands
 * out a {@link RunHandle} for the tasks, and reads the weights. Closing it forgets them.
 * Thread-safe.
 */
public final class ParameterRun implements AutoCloseable {
  private static final int MIN_SNAPSHOTS = 4;

  private final RunServers servers;
  private final RunHandle handle;

  private ParameterRun(RunServers servers, RunHandle handle) {
    this.servers = servers;
    this.handle = handle;
  }

  /**
   * Opens a run on one server, in an executor if they run the plugin {@link
   * dev.triptych.async.plugin.TriptychPlugin}, else in the driver. Plain SGD with α = 0.1, nobody
   * waits for anybody, and no wait is longer than a minute.
   *
   * @param numParameters d
   * @param numWorkers N; all of them have to run at the same time
   */
  public static ParameterRun open(SparkContext spark, int numParameters, int numWorkers) {
    RunSettings run =
        new RunSettings(
            numWorkers,
            Budget.of(1, MIN_SNAPSHOTS),
            new Steps(1, StepSize.constant(0.1), new Sgd()),
            0,
            Stragglers.none(),
            Duration.ofMinutes(1));
    Deployment deployment =
        ServerDirectory.current() == null ? Deployment.DRIVER : Deployment.EXECUTORS;
    return open(spark, numParameters, AsyncSettings.of(run, 1, deployment, Consistency.asp()));
  }

  /**
   * Opens a run with the settings of a trainer. Those count that are about servers: how many
   * workers there are and how long they wait, the optimizer and its step size (an epoch of its
   * schedule is one push of every worker), where the shards are, the consistency and the delay
   * rule.
   *
   * @throws dev.triptych.core.InvalidInputException if a stand-alone server does not answer
   * @throws ParameterServerException if a server refuses it
   */
  public static ParameterRun open(SparkContext spark, int numParameters, AsyncSettings settings) {
    RunSettings run = settings.run();
    AsyncSettings.check(settings.placement().shards(), numParameters);
    return await(
        () -> {
          RunServers servers =
              new RunServers(
                  spark, settings.withDurability(Durability.none()), numParameters, null);
          try {
            // A run without an end, whose epochs are one push of every worker.
            long never = Long.MAX_VALUE;
            servers
                .client()
                .open(
                    settings.ofShard(
                        numParameters,
                        InitialWeights.zero(),
                        run.numWorkers(),
                        never,
                        never,
                        MIN_SNAPSHOTS));
            servers.start();
          } catch (InterruptedException | RuntimeException e) {
            servers.close();
            throw e;
          }
          return new ParameterRun(
              servers, new RunHandle(servers.location(), run.numWorkers(), run.maxWait()));
        });
  }

  /** What the tasks need; serializable. */
  public RunHandle handle() {
    return handle;
  }

  /** All weights as they are now. While workers push, shards may be at different versions. */
  public double[] weights() {
    return await(servers.client()::weights);
  }

  /**
   * Runs a function where the weights are; only its result travels. While workers push, shards may
   * be at different versions.
   *
   * @param function on the class path of the servers too
   * @param numbers whatever the function takes
   * @throws ParameterServerException if it failed; says why
   */
  public double[] call(Class<? extends ServerFunction> function, double... numbers) {
    String name = function.getName();
    RangePartition partition = handle.location().partition();
    IntFunction<Request> call =
        shard -> new Request.CallFunction(partition.start(shard), name, numbers);
    List<Answer.FunctionResult> parts =
        await(() -> servers.client().askAll(call, Answer.FunctionResult.class, "calling " + name));
    try {
      ServerFunction combining =
          function.cast(ShardFunction.named(name, function.getClassLoader()));
      return parts.stream()
          .map(Answer.FunctionResult::numbers)
          .reduce((left, right) -> combining.combine(left, right, numbers))
          .orElseThrow();
    } catch (IllegalArgumentException e) {
      throw new ParameterServerException(String.valueOf(e.getMessage()), e);
    }
  }

  /** Something to wait for. */
  interface Waiting<A> {
    A await() throws InterruptedException;
  }

  /** The result; a thread that is interrupted stays so. */
  static <A> A await(Waiting<A> waiting) {
    try {
      return waiting.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for the parameter servers", e);
    }
  }

  @Override
  public void close() {
    servers.close();
  }
}
