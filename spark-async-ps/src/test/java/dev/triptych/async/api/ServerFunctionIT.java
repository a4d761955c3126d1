package dev.triptych.async.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.async.client.ParameterServerException;
import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.Deployment;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.Stragglers;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A user's code beside the parameters, over sockets: 5 weights on 2 shards, all of them −1. */
class ServerFunctionIT {
  private static ParameterRun run;

  @BeforeAll
  static void trainOneStep() {
    run = afterOneStep(new Sgd(), 1, 1, 1, 1, 1);
  }

  @AfterAll
  static void close() {
    run.close();
  }

  private static ParameterRun afterOneStep(Optimizer optimizer, double... gradient) {
    Steps steps = new Steps(1, StepSize.constant(1), optimizer);
    RunSettings one =
        new RunSettings(1, Budget.of(1, 4), steps, 0, Stragglers.none(), Duration.ofSeconds(20));
    ParameterRun opened =
        ParameterRun.open(
            SparkSessions.local().sparkContext(),
            gradient.length,
            AsyncSettings.of(one, 2, Deployment.DRIVER, Consistency.asp()));
    try (WorkerClient worker = opened.handle().connect(0)) {
      worker.pull();
      worker.push(gradient);
    }
    return opened;
  }

  /** Not built in: what a user would bring. Σ j·w_j over the whole model. */
  public static final class WeightedSum implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      double sum = 0;
      for (int j = 0; j < slice.length(); j++) {
        sum += (slice.first() + j) * slice.weight(j);
      }
      return new double[] {sum};
    }
  }

  @Test
  void aUsersFunctionSeesTheWholeModelAndOnlyItsResultTravels() {
    assertThat(run.call(WeightedSum.class)).containsExactly(-10);
  }

  /** Σ x_j of a vector of AdaGrad's. */
  public static final class SquaredSums implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      IntToDoubleFunction sums = slice.vector("squared-sums");
      return new double[] {IntStream.range(0, slice.length()).mapToDouble(sums).sum()};
    }
  }

  @Test
  void whatTheOptimizerRemembersCanBeRead() {
    try (ParameterRun other = afterOneStep(new AdaGrad(), 1, -2, 3, 0, 5)) {
      assertThat(other.call(SquaredSums.class)).containsExactly(1 + 4 + 9 + 25);
    }
    assertThatThrownBy(() -> run.call(SquaredSums.class))
        .as("plain SGD remembers nothing")
        .isInstanceOf(ParameterServerException.class)
        .hasMessageContaining("no vector called squared-sums; there are weights");
  }

  /** Fails on the second server only. */
  public static final class Thrower implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      if (slice.first() > 0) {
        throw new IllegalStateException("I am broken");
      }
      return new double[1];
    }
  }

  /** Never returns from its recursion. */
  @SuppressWarnings("InfiniteRecursion")
  public static final class Endless implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      return apply(slice, numbers);
    }
  }

  /** Sends too much back. */
  public static final class TooMuch implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      return new double[ServerFunction.MAX_RESULT + 1];
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {Thrower.class, Endless.class, TooMuch.class, Hidden.class})
  void aBadFunctionFailsAloneAndSaysWhy(Class<? extends ServerFunction> bad) {
    assertThatThrownBy(() -> run.call(bad))
        .isInstanceOf(ParameterServerException.class)
        .hasMessageContaining(bad.getName());
    assertThat(run.call(WeightedSum.class)).containsExactly(-10);
  }

  /** Cannot be made from outside. */
  static final class Hidden implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      return new double[1];
    }
  }
}
