package dev.triptych.async.api;

import dev.triptych.async.client.DriverClient;
import dev.triptych.async.client.ParameterClient;
import dev.triptych.async.client.ParameterServerException;
import dev.triptych.async.protocol.Answer.RunPhase;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.spark.transport.Endpoint;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One worker in a loop of one's own: pull weights, push gradients. What makes every push count once
 * is kept here: a task that is retried continues at {@link #clock}, and a lost connection is made
 * again.
 *
 * <p>Keys are ascending parameter numbers, null for all parameters. The first pull waits until all
 * N workers have asked. For one thread.
 *
 * <p>Failures are {@link ParameterServerException}s that name request, worker and shard; also when
 * a wait takes longer than the bound.
 */
public final class WorkerClient implements AutoCloseable {
  private final Endpoint endpoint;
  private final ParameterClient client;
  private final int worker;
  private final int numParameters;

  private long clock;
  private boolean hasPulled;

  WorkerClient(RunHandle handle, int worker, long attempt) {
    this.worker = worker;
    numParameters = handle.location().numParameters();
    endpoint = Endpoint.open("worker " + worker);
    try {
      client = new ParameterClient(endpoint, handle.location(), worker, attempt, handle.maxWait());
      clock = join(client.hello());
    } catch (Throwable t) {
      endpoint.close();
      throw t;
    }
  }

  /** This worker's clock: gradients pushed so far, those of earlier attempts included. */
  public long clock() {
    return clock;
  }

  /** All weights, for the step of this clock. */
  public double[] pull() {
    return pull(null);
  }

  /** The weights of some parameters, in the order of the keys. */
  public double[] pull(int @Nullable [] keys) {
    double[] weights = new double[keys == null ? numParameters : keys.length];
    goOn(join(client.pull(clock, keys, weights)));
    hasPulled = true;
    return weights;
  }

  /** Pushes the gradient of this step, of all parameters; the clock ticks. */
  public void push(double[] gradient) {
    push(null, gradient);
  }

  /**
   * Pushes the gradient of this step, of some parameters; the clock ticks.
   *
   * @throws IllegalArgumentException if the gradient has not one value per key, or one that is NaN
   *     or infinite; nothing was sent then
   * @throws IllegalStateException before the first pull of this client
   */
  public void push(int @Nullable [] keys, double[] gradient) {
    if (!hasPulled) {
      throw new IllegalStateException("worker " + worker + " has to pull before it pushes");
    }
    check(keys, gradient);
    goOn(join(client.push(clock++, 1, keys, gradient)));
  }

  private static void goOn(RunPhase phase) {
    if (phase == RunPhase.DIVERGED) {
      throw new IllegalStateException("the run has diverged: a gradient was NaN or infinite");
    }
  }

  private void check(int @Nullable [] keys, double[] gradient) {
    int expected = keys == null ? numParameters : keys.length;
    if (gradient.length != expected) {
      throw new IllegalArgumentException(
          "the gradient of worker %d has %d values, expected %d"
              .formatted(worker, gradient.length, expected));
    }
    int previous = -1;
    for (int k = 0; k < gradient.length; k++) {
      int key = keys == null ? k : keys[k];
      if (key <= previous || key >= numParameters) {
        throw new IllegalArgumentException(
            "worker %d pushes key %d at index %d; keys must ascend below %d"
                .formatted(worker, key, k, numParameters));
      }
      if (!Gradient.isFinite(gradient[k])) {
        throw new IllegalArgumentException(
            "the gradient of worker %d is %s at key %d".formatted(worker, gradient[k], key));
      }
      previous = key;
    }
  }

  private static <A> A join(CompletableFuture<A> future) {
    return ParameterRun.await(() -> DriverClient.join(future));
  }

  @Override
  public void close() {
    endpoint.close();
  }
}
