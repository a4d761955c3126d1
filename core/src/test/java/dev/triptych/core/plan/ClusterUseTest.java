package dev.triptych.core.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.family.mlp.MultilayerPerceptron;
import dev.triptych.core.plan.ReplicaCosts.TouchedFeatures;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** How many executors a model gets. */
class ClusterUseTest {
  private static Replicas replicas(Method.Family mode, Layout.Input rows, double gigabits) {
    return Planner.layout(
            Scenario.wideMachine(mode).request(),
            rows,
            Scenario.LARGE_CLUSTER.withMeasuredLink(gigabits / 8e-9))
        .replicas();
  }

  private static Layout.Input rows(long count, int numFeatures, int bytesPerValue) {
    return new Layout.Input(
        new long[] {count},
        numFeatures,
        39 * count,
        9,
        0,
        false,
        39 * count * bytesPerValue,
        TouchedFeatures.UNKNOWN);
  }

  @ParameterizedTest
  @EnumSource(names = {"LBFGS", "SERVER", "GRADIENT_TRACKING"})
  void aLargeFitMeasuresTheLinkAndUsesTheClusterEvenIfThatShowsAThirdOfItsSpeed(
      Method.Family mode) {
    Layout.Input rows = rows(100_000_000, 1 << 22, 4);

    assertThat(replicas(mode, rows, 1).dependOnNetwork()).isTrue();
    assertThat(replicas(mode, rows, 3).workers().value()).isGreaterThanOrEqualTo(160);
    assertThat(replicas(mode, rows(500_000, 40_000, 4), 1).dependOnNetwork()).isFalse();
  }

  @ParameterizedTest
  @EnumSource(names = {"LBFGS", "SERVER", "GRADIENT_TRACKING"})
  void rowsDoNotSpillWhileExecutorsAreEmptyHoweverSlowTheLink(Method.Family mode) {
    Layout.Input rows = rows(60_000_000, 1 << 21, 12);
    Choice<Integer> count = replicas(mode, rows, 0.01).count();

    assertThat(rows.cacheBytes() / count.value())
        .isLessThan(Scenario.LARGE_CLUSTER.executorHeapBytes() / 2);
    assertThat(count.reason()).isEqualTo("the rows need the memory of 5 executors");
    assertThat(replicas(mode, rows(1_000_000_000, 1 << 21, 12), 0.001).count().value())
        .isEqualTo(25);
  }

  @Test
  void theHiddenLayersOfANetworkOnFewFeaturesOccupyCoresAndExecutors() {
    long numHidden = MultilayerPerceptron.numHiddenWeights(new int[] {8, 512, 512, 10});
    Layout.Input small = new Layout.Input(new long[] {50_000}, 8, 400_000, 512, numHidden);
    Layout.Input large = new Layout.Input(new long[] {1_000_000}, 8, 8_000_000, 512, numHidden);
    Request request = Scenario.wideMachine(Method.Family.LBFGS).request();

    assertThat(Planner.layout(request, small, Scenario.MANY_CORES).workers().value())
        .isGreaterThanOrEqualTo(16);
    assertThat(replicas(Method.Family.LBFGS, large, 10).workers().value())
        .isGreaterThanOrEqualTo(64);
  }

  @Test
  void rareFeaturesMakeMessagesCheap() {
    Layout.Input rows = rows(20_000_000, 1 << 21, 4);
    TouchedFeatures rare = new TouchedFeatures(List.of(400_000, 80_000, 16_000, 3200));

    assertThat(replicas(Method.Family.LBFGS, rows, 1).count().value()).isEqualTo(1);
    assertThat(replicas(Method.Family.LBFGS, rows.with(rare), 1).count().value()).isGreaterThan(8);
    assertThat(rare.share(1.0 / 64, 1L << 40, 1_000_000)).isCloseTo(0.08, within(1e-9));
    assertThat(rare.share(1.0 / 200, 1L << 40, 1_000_000)).isStrictlyBetween(0.016, 0.08);
  }

  @ParameterizedTest
  @CsvSource({"0.047, 0.03", "0.7, 1", "0.96, 1", "2.4, 3", "7, 10", "23, 30"})
  void aMeasuredSpeedIsRounded(double measured, double used) {
    assertThat(8e-9 * Scenario.LARGE_CLUSTER.withMeasuredLink(measured / 8e-9).linkBytesPerSecond())
        .isCloseTo(used, within(1e-9));
  }
}
