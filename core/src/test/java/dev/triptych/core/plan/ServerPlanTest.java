package dev.triptych.core.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.training.Decision;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ServerPlanTest {

  private static ServerPlan servers(long numRows, int numFeatures, Resources resources) {
    return Objects.requireNonNull(
        new Scenario(Method.Family.SERVER, numRows, numFeatures, 39, Scenario.Values.ONE_HOT)
            .on(resources)
            .with(s -> s.model = new FactorizationMachine(new LogisticLoss(), numFeatures, 8, 0.01))
            .plan()
            .servers());
  }

  private static Resources cluster(long driverMb, long executorMb, double link) {
    return Machines.cluster(false, false, 32, driverMb << 20, 8, 4, executorMb << 20, link);
  }

  @Test
  void theServersLeaveTheDriverWhenItsLinkOrItsHeapIsTheLimit() {
    assertThat(servers(100_000_000, 1 << 20, cluster(8192, 8192, 1e11)).line().toString())
        .contains("1 shard in the driver");
    assertThat(servers(50_000, 1 << 10, cluster(8192, 8192, 1e8)).line().toString())
        .contains("1 shard in the driver");
    assertThat(servers(100_000_000, 1 << 20, cluster(8192, 8192, 1e8)).line().toString())
        .contains("8 shards with backups in the executors", "link");
    assertThat(servers(100_000_000, 1 << 22, cluster(640, 8192, 1e11)).line().toString())
        .contains("8 shards with backups in the executors", "heap");
    assertThat(servers(100_000_000, 1 << 23, cluster(640, 1024, 1e11)).line().toString())
        .contains("8 shards in the executors", "backups would not fit");
  }

  @Test
  void slowExecutorsGetNoShard() {
    ExecutorSpeeds speeds =
        new ExecutorSpeeds(List.of(new ExecutorSpeeds.Executor("3", "h3", 0.2)));

    ServerPlan servers =
        servers(
            100_000_000,
            1 << 20,
            new Resources(
                false, false, 32, 8L << 30, 8, 4, 8L << 30, 1e8, 1L << 30, false, speeds));

    assertThat(servers.avoided()).containsExactly("3");
    assertThat(servers.line().toString()).contains("7 shards", "none on a slow host");
  }

  @Test
  void aRunNeedsAsManyServersAsItsShardsFill() {
    assertThat(servers(100_000_000, 1 << 22, cluster(640, 8192, 1e11)).minServers()).isOne();
    assertThat(servers(100_000_000, 1 << 23, cluster(640, 1024, 1e11)).minServers()).isEqualTo(4);
  }

  @Test
  void aModelThatFitsNowhereIsRefusedWithASizeThatSuffices() {
    assertThatThrownBy(() -> servers(1_000_000, 1 << 24, cluster(640, 512, 1e9)))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining("raise spark.executor.memory to 721m");

    assertThat(servers(1_000_000, 1 << 24, cluster(640, 721, 1e9)).serverBytes())
        .isLessThan((721 << 20) / 2.0);
  }

  @Test
  void aLinkThatTakesMoreThanItsShareMovesTheServersEvenForASmallGain() {
    Plan plan =
        new Scenario(Method.Family.SERVER, 4_000_000, 100_000, 12, Scenario.Values.ONE_HOT)
            .on(
                Machines.cluster(
                    false, false, 8, 640L << 20, 4, 2, 3L << 30, Resources.DEFAULT_LINK))
            .with(
                s -> {
                  s.model = new ItemFactors(RatingLoss.ofMllib(true, 10, 0.1), 100_000, 32, 12);
                  s.penalty = new Regularizer(0, 0);
                })
            .plan();

    assertThat(plan.hasServersOnExecutors()).as(Decision.text(plan.decisions())).isTrue();
  }

  @Test
  void aSmallModelGetsFewShardsHoweverManyExecutorsThereAre() {
    ServerPlan servers =
        new Scenario(Method.Family.SERVER, 200_000, 2000, 20, Scenario.Values.ONE_HOT)
            .with(s -> s.resources = Scenario.TEST_HOSTS.simulated(1000, 1))
            .plan()
            .servers();

    assertThat(servers.areOnExecutors().value()).isTrue();
    assertThat(servers.numShards()).isBetween(4, 32);
  }
}
