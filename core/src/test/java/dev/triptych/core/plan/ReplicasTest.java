package dev.triptych.core.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.mlp.MultilayerPerceptron;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.PoissonLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.MergeRule;
import dev.triptych.core.training.Steps;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicasTest {
  private static Scenario machine(Method.Family family, long numRows, Resources resources) {
    return new Scenario(family, numRows, 40_000, 16, Scenario.Values.ONE_HOT)
        .on(resources)
        .with(s -> s.model = new FactorizationMachine(new LogisticLoss(), 40_000, 8, 0.01));
  }

  private static Resources cluster(int numExecutors, int slots, double link) {
    return Machines.cluster(
        false, false, numExecutors * slots, 4L << 30, numExecutors, slots, 4L << 30, link);
  }

  private static ReplicaPlan replicas(Method.Family family, long numRows, Resources resources) {
    return (ReplicaPlan) machine(family, numRows, resources).plan().steps();
  }

  @Property(tries = 30, seed = "1")
  void replicasUseOnlyGrantedSlots(
      @ForAll @IntRange(min = 2, max = 64) int numExecutors,
      @ForAll @IntRange(min = 1, max = 16) int slots,
      @ForAll @IntRange(min = 3, max = 9) int digits) {
    ReplicaPlan plan =
        replicas(
            Method.Family.GRADIENT_TRACKING,
            (long) Math.pow(10, digits),
            cluster(numExecutors, slots, 1e9));

    assertThat(plan.count()).isBetween(2, numExecutors);
    assertThat(plan.replicas().cores().value()).isBetween(1, slots);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 16, 1000, 10_000_000})
  void anotherBatchSizeKeepsTheRowsBetweenTwoExchanges(int size) {
    Scenario scenario = machine(Method.Family.SERVER, 500_000, Scenario.TEST_HOSTS);
    int perRound = scenario.plan().trainerSteps().batchSize();

    Steps steps =
        scenario
            .with(s -> s.steps = new Request.StepSettings(null, null, null, size))
            .plan()
            .trainerSteps();

    assertThat(steps.inner().batchSize()).isEqualTo(size);
    assertThat(steps.batchSize()).isCloseTo(Math.max(size, perRound), withinPercentage(20));
  }

  @Test
  void aServerMovesByAboutTheMeanChangeOfItsReplicas() {
    for (int count : new int[] {1, 2, 16}) {
      Plan plan =
          machine(Method.Family.SERVER, 500_000, cluster(16, 2, 1e9))
              .with(s -> s.replicas = new ReplicaRequest(new Choice<>(count, Choice.SET), null))
              .plan();
      assertThat(count * plan.trainerSteps().stepSize().initial())
          .as("%d replicas", count)
          .isBetween(1.0, Math.sqrt(count));
    }
  }

  /** Each replica overshoots the minimum at 0 by 30%, from the weight of a round ago. */
  @ParameterizedTest
  @ValueSource(ints = {4, 8, 16, 64, 1000})
  void lateChangesDoNotOscillate(int count) {
    MergeRule rule =
        machine(Method.Family.SERVER, 500_000, Scenario.TEST_HOSTS)
            .with(s -> s.replicas = new ReplicaRequest(new Choice<>(count, Choice.SET), null))
            .plan()
            .trainerSteps()
            .local()
            .merge();
    double weight = 1;
    double[] pulled = new double[count];
    Arrays.fill(pulled, weight);
    double[][] velocities = new double[count][1];
    for (int push = 0; push < 50 * count; push++) {
      double[] change = {1.3 * pulled[push % count]};
      rule.accelerate(change, velocities[push % count]);
      weight -= change[0] / count;
      pulled[push % count] = weight;
    }

    assertThat(Arrays.stream(pulled).map(Math::abs).max().orElseThrow()).isLessThan(0.05);
  }

  @Test
  void moreRowsAndFasterLinksGetMoreReplicas() {
    Method.Family sync = Method.Family.LBFGS;

    assertThat(replicas(sync, 50_000, cluster(25, 8, 1e9)).replicas().workers().value())
        .isEqualTo(1);
    assertThat(replicas(sync, 1_000_000_000, cluster(25, 8, 1e9)).replicas().workers().value())
        .isEqualTo(200);
    assertThat(replicas(sync, 10_000_000, cluster(25, 8, 1e10)).count())
        .isGreaterThan(replicas(sync, 10_000_000, cluster(25, 8, 1e7)).count());
  }

  @Test
  void twoReplicasOfANetworkTakeAsManyStepsAsOne() {
    double[] batches =
        IntStream.of(1, 2)
            .mapToDouble(
                count ->
                    new Scenario(
                            Method.Family.SERVER, 2_000_000, 100, 100, Scenario.Values.GAUSSIAN)
                        .on(cluster(count, 1, 1e9))
                        .with(s -> s.model = new MultilayerPerceptron(new int[] {100, 64, 2}))
                        .with(
                            s ->
                                s.replicas =
                                    new ReplicaRequest(new Choice<>(count, Choice.SET), null))
                        .plan()
                        .steps()
                        .batchSize()
                        .value())
            .toArray();

    assertThat(batches[0] / batches[1]).isCloseTo(2, within(0.1));
  }

  @Test
  void asynchronousReplicasOfANetworkExchangeMoreOften() {
    Map<Method.Family, String> expected =
        Map.of(Method.Family.SGD, "(8 per epoch", Method.Family.SERVER, "(14 per epoch");
    expected.forEach(
        (family, exchanges) ->
            assertThat(
                    Decision.text(
                        new Scenario(family, 60_000, 784, 150, Scenario.Values.GAUSSIAN)
                            .on(Scenario.TEST_HOSTS)
                            .with(s -> s.model = new MultilayerPerceptron(new int[] {784, 128, 10}))
                            .with(
                                s ->
                                    s.replicas =
                                        new ReplicaRequest(new Choice<>(4, Choice.SET), null))
                            .decisions()))
                .contains(exchanges));
  }

  @Test
  void aFractionOfAnEpochHasSeveralExchanges() {
    Plan plan =
        machine(Method.Family.GRADIENT_TRACKING, 500_000, Scenario.TEST_HOSTS)
            .with(s -> s.epochs = 0.1)
            .plan();

    assertThat(0.1 * 500_000 / plan.numTrainers() / plan.trainerSteps().batchSize())
        .isGreaterThan(7.5);
  }

  @Test
  void twoLocalSlotsGetReplicasToo() {
    assertThat(replicas(Method.Family.GRADIENT_TRACKING, 5_000, Scenario.LAPTOP).count())
        .isEqualTo(2);
    assertThat(replicas(Method.Family.SERVER, 500_000, Scenario.LAPTOP).count()).isEqualTo(2);
  }

  @Test
  void manyCountsGetHalfTheStepSizeInEveryMode() {
    for (Resources resources : List.of(Scenario.LAPTOP, Scenario.TEST_HOSTS)) {
      List<Choice<Double>> steps =
          Stream.of(Method.Family.SERVER, Method.Family.GRADIENT_TRACKING)
              .map(
                  family ->
                      Scenario.dense(family)
                          .on(resources)
                          .with(s -> s.model = new LinearModel(new PoissonLoss(), 100, true))
                          .plan()
                          .steps()
                          .stepSize())
              .toList();
      assertThat(steps.get(1)).isEqualTo(steps.get(0));
      assertThat(steps.get(0).reason()).endsWith("halved because rates grow exponentially");
    }
  }

  @Test
  void aHighRankOfImplicitFeedbackShowsItsSolver() {
    for (Method.Family family : List.of(Method.Family.LBFGS, Method.Family.SERVER)) {
      RatingLoss loss = RatingLoss.ofMllib(true, 1, 0.1);
      assertThat(Decision.text(Scenario.ratings(family, loss).decisions()))
          .doesNotContain("conjugate");
      assertThat(
              Decision.text(
                  Scenario.ratings(family, loss)
                      .with(s -> s.model = new ItemFactors(loss, 10_000, 40, 100))
                      .decisions()))
          .contains("Equations:   conjugate gradients");
    }
  }

  @Test
  void fullPassesNeedNoReplicas() {
    assertThat(Scenario.clicks(Method.Family.LBFGS).on(Scenario.TEST_HOSTS).plan().steps())
        .isInstanceOf(WorkerPlan.class);
  }

  @Test
  void thePlanNamesTheSettingThatRulesOutReplicas() {
    Scenario scenario =
        machine(Method.Family.SERVER, 500_000, Scenario.TEST_HOSTS)
            .with(s -> s.replicas = ReplicaRequest.ruledOutBy("batchSize"));

    assertThat(scenario.plan().steps()).isInstanceOf(WorkerPlan.class);
    assertThat(Decision.text(scenario.decisions()))
        .contains("16 (one per task slot; batchSize rules out replicas)");
  }

  @Test
  void aModelThatExceedsTheHeapStaysOnTheServers() {
    Resources small = Machines.cluster(false, false, 8, 4L << 30, 2, 4, 32L << 20, 1e9);

    assertThat(Decision.text(machine(Method.Family.SERVER, 500_000, small).decisions()))
        .contains("8 (one per task slot; a replica would not fit the heap)");
  }

  @Test
  void theHeapLimitsTheCoresThatCopyFeatures() {
    Resources manyCores = Machines.cluster(false, false, 64, 4L << 30, 1, 64, 1L << 30, 1e9);
    Plan plan =
        new Scenario(Method.Family.LBFGS, 100_000_000, 1 << 20, 16, Scenario.Values.ONE_HOT)
            .on(manyCores)
            .with(s -> s.model = new FactorizationMachine(new LogisticLoss(), 1 << 20, 8, 0.01))
            .plan();

    assertThat(((ReplicaPlan) plan.steps()).replicas().cores().value()).isBetween(8, 20);
  }
}
