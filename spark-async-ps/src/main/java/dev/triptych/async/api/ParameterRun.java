package dev.triptych.async.api;

import dev.triptych.async.client.ParameterServerException;
import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.plugin.ServerDirectory;
import dev.triptych.async.protocol.ShardSettings;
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
import org.apache.spark.SparkContext;

/**
 * A run of one's own as the driver sees it: opens the parameters on their servers, all zero, hands
 * out a {@link RunHandle} for the tasks, and reads the weights. Closing it forgets them.
 * Thread-safe.
 */
public final class ParameterRun implements AutoCloseable {
  static final int MIN_SNAPSHOTS = 4;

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
              new RunServers(spark, settings.withDurability(Durability.none()), numParameters);
          try {
            servers.client().open(length -> ofShard(settings, length));
            servers.start();
          } catch (InterruptedException | RuntimeException e) {
            servers.close();
            throw e;
          }
          return new ParameterRun(
              servers, new RunHandle(servers.location(), run.numWorkers(), run.maxWait()));
        });
  }

  /** A run without an end, whose epochs are one push of every worker. */
  private static ShardSettings ofShard(AsyncSettings settings, int length) {
    return settings.ofShard(
        length,
        InitialWeights.zero(),
        settings.run().numWorkers(),
        Long.MAX_VALUE,
        Long.MAX_VALUE,
        MIN_SNAPSHOTS);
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
   * Runs a function where the weights are; only its result travels.
   *
   * @param function on the class path of the servers too
   * @param numbers whatever the function takes
   * @throws ParameterServerException if it failed; says why
   */
  public double[] call(Class<? extends ServerFunction> function, double... numbers) {
    return await(() -> servers.client().call(function, numbers));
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
