package dev.triptych.core.plan;

import static dev.triptych.core.plan.FrontEnd.COMPARE;
import static dev.triptych.core.plan.FrontEnd.TRAIN;
import static dev.triptych.core.plan.Method.Family.BSP_SERVER;
import static dev.triptych.core.plan.Method.Family.GOSSIP;
import static dev.triptych.core.plan.Method.Family.GRADIENT_TRACKING;
import static dev.triptych.core.plan.Method.Family.LBFGS;
import static dev.triptych.core.plan.Method.Family.PAIRWISE_GOSSIP;
import static dev.triptych.core.plan.Method.Family.SERVER;
import static dev.triptych.core.plan.Method.Family.SGD;
import static dev.triptych.core.plan.Method.Family.SHARED_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.linear.Softmax;
import dev.triptych.core.family.mlp.MultilayerPerceptron;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.optimizer.Ftrl;
import dev.triptych.core.training.Decision;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Makes every change of policy a visible diff of {@code src/test/resources/plans}. Run with {@code
 * -DapprovePlans=true} to rewrite the files.
 */
class ApprovedPlansTest {
  private static final Path FOLDER = Path.of("src/test/resources/plans");

  private static Map<String, Scenario> scenarios() {
    Map<String, Scenario> all = new TreeMap<>();
    Map.of("sync", LBFGS, "async", SERVER, "gossip", GRADIENT_TRACKING)
        .forEach(
            (mode, family) -> {
              RatingLoss stars = RatingLoss.withBiases(3.5, 1, 0.1);
              all.put("ratings-" + mode, Scenario.ratings(family, stars));
              all.put(
                  "ratings-penalty-" + mode,
                  Scenario.ratings(family, stars).with(s -> s.isPenaltySet = true));
              all.put(
                  "implicit-" + mode, Scenario.ratings(family, RatingLoss.ofMllib(true, 1, 0.1)));
              all.put("batch-clicks-" + mode, Scenario.clicks(family).with(s -> s.isBatch = true));
              all.put(
                  "census-" + mode, Scenario.census(family).with(s -> s.standardization = true));
              all.put("clicks-" + mode, Scenario.clicks(family));
              all.put("large-logistic-" + mode, Scenario.wideClicks(family));
              all.put("large-fm-" + mode, Scenario.wideMachine(family));

              all.put(
                  "small-fm-on-cluster-" + mode,
                  new Scenario(family, 50_000, 20, 20, Scenario.Values.GAUSSIAN)
                      .on(Scenario.LARGE_CLUSTER)
                      .with(
                          s ->
                              s.model = new FactorizationMachine(new LogisticLoss(), 20, 8, 0.01)));
              all.put(
                  "replicas-fm-" + mode,
                  Scenario.clicks(family)
                      .on(Scenario.TEST_HOSTS)
                      .with(
                          s ->
                              s.model =
                                  new FactorizationMachine(new LogisticLoss(), 156_000, 8, 0.01)));
              all.put(
                  "fused-fm-" + mode,
                  new Scenario(family, 20_000_000, 20_000, 16, Scenario.Values.ONE_HOT)
                      .on(Scenario.TEST_HOSTS)
                      .with(
                          s ->
                              s.model =
                                  new FactorizationMachine(new LogisticLoss(), 20_000, 8, 0.01)));
              all.put(
                  "replicas-large-mlp-" + mode,
                  new Scenario(family, 10_000_000, 784, 784, Scenario.Values.GAUSSIAN)
                      .on(Scenario.LARGE_CLUSTER)
                      .with(s -> s.model = new MultilayerPerceptron(784, 128, 10)));
              all.put(
                  "clicks-fm-" + mode,
                  Scenario.clicks(family)
                      .with(
                          s ->
                              s.model =
                                  new FactorizationMachine(new LogisticLoss(), 156_000, 8, 0.01)));
              all.put("table-train-" + mode, Scenario.table(family).by(TRAIN));
              all.put(
                  "dense-cluster-" + mode,
                  Scenario.dense(family)
                      .with(
                          s -> {
                            s.resources = Scenario.CLUSTER;
                            s.numPartitions = 64;
                          }));
            });
    all.put(
        "replicas-census-gossip", Scenario.census(GRADIENT_TRACKING).on(Scenario.LARGE_CLUSTER));
    all.put("large-ratings-sync", Scenario.manyRatings(LBFGS));
    all.put("large-ratings-async", Scenario.manyRatings(SERVER));
    all.put(
        "replicas-wide-async",
        new Scenario(SERVER, 120_000, 850_000, 40, Scenario.Values.ONE_HOT)
            .on(Scenario.MANY_CORES));
    all.put("replicas-local-async", Scenario.clicks(SERVER).on(Scenario.MANY_CORES));
    all.put(
        "replicas-ratings-gossip",
        Scenario.ratings(GRADIENT_TRACKING, RatingLoss.withBiases(3.5, 1, 0.1))
            .on(Scenario.TEST_HOSTS));
    all.put(
        "implicit-confident-async", Scenario.ratings(SERVER, RatingLoss.ofMllib(true, 100, 0.1)));
    RatingLoss plays = RatingLoss.ofMllib(true, 1, 0.1);
    all.put(
        "implicit-high-rank-async",
        Scenario.ratings(SERVER, plays)
            .on(Scenario.TEST_HOSTS)
            .with(s -> s.model = new ItemFactors(plays, 10_000, 128, 100)));
    all.put(
        "batch-census-fm-sync",
        Scenario.census(LBFGS)
            .with(
                s -> {
                  s.isBatch = true;
                  s.model = new FactorizationMachine(new LogisticLoss(), 126, 4, 0.01);
                }));
    all.put(
        "text-async",
        Scenario.text(SERVER)
            .with(
                s -> {
                  s.standardization = true;
                  s.penalty = new Regularizer(0.01, 0);
                }));
    all.put(
        "text-validated-gossip",
        Scenario.text(GRADIENT_TRACKING).with(s -> s.validationFraction = 0.1));
    all.put(
        "clicks-validated-sync",
        Scenario.clicks(LBFGS)
            .with(s -> s.validationRows = new ValidationPlan.Size(500_000, 19_500_000)));
    all.put("text-sync", Scenario.text(LBFGS).with(s -> s.standardization = true));
    all.put("clicks-train-sync", Scenario.clicks(LBFGS).by(TRAIN));
    all.put(
        "clicks-async-batch",
        Scenario.clicks(SERVER)
            .with(s -> s.steps = new Request.StepSettings(null, null, null, 512)));
    all.put(
        "clicks-async-ftrl",
        Scenario.clicks(SERVER)
            .with(s -> s.steps = new Request.StepSettings(new Ftrl(1, 0, 0), null, null, null)));
    all.put("clicks-async-epochs", Scenario.clicks(SERVER).with(s -> s.epochs = 2.0));
    all.put(
        "clicks-async-step-size",
        Scenario.clicks(SERVER)
            .with(
                s -> {
                  s.standardization = true;
                  s.steps = new Request.StepSettings(null, 0.01, null, null);
                }));
    all.put("clicks-pairwise-gossip", Scenario.clicks(PAIRWISE_GOSSIP));
    all.put("census-train-sync", Scenario.census(LBFGS).by(TRAIN));
    all.put(
        "census-compare-sync",
        Scenario.census(LBFGS)
            .by(COMPARE)
            .with(
                s -> {
                  s.epochs = 200.0;
                  s.target = 0.5;
                  s.aggregation = "tree";
                }));
    all.put(
        "census-compare-async", Scenario.census(SERVER).by(COMPARE).with(s -> s.epochs = 200.0));
    all.put(
        "census-small-on-cluster",
        Scenario.census(LBFGS).with(s -> s.resources = Scenario.CLUSTER));
    all.put(
        "census-lasso-async",
        Scenario.census(SERVER).with(s -> s.penalty = new Regularizer(0, 1e-3)));
    all.put(
        "census-lasso-train-sync",
        Scenario.census(LBFGS).by(TRAIN).with(s -> s.penalty = new Regularizer(0, 1e-3)));
    all.put("census-heavy-rows-gossip", Scenario.census(GOSSIP).with(s -> s.hasHeavyRows = true));
    all.put("census-sgd", Scenario.census(SGD).by(TRAIN));
    all.put("census-shared-memory", Scenario.census(SHARED_MEMORY).by(TRAIN));
    all.put(
        "census-softmax-bsp",
        Scenario.census(BSP_SERVER).with(s -> s.model = new Softmax(2, 126, true)));
    all.put(
        "census-fm-train-sync",
        Scenario.census(LBFGS)
            .by(TRAIN)
            .with(s -> s.model = new FactorizationMachine(new LogisticLoss(), 126, 4, 0.01)));
    all.put(
        "census-mlp-async",
        Scenario.census(SERVER)
            .with(s -> s.model = new MultilayerPerceptron(new int[] {126, 8, 2})));
    all.put(
        "dense-mlp-sync",
        Scenario.dense(LBFGS).with(s -> s.model = new MultilayerPerceptron(100, 64, 2)));
    all.put(
        "table-prices-async",
        Scenario.table(SERVER).with(s -> s.model = new LinearModel(new SquaredLoss(), 12, true)));
    all.put(
        "wide-train-tolerance",
        new Scenario(LBFGS, 50_000, 1_000_000, 40, Scenario.Values.ONE_HOT)
            .by(TRAIN)
            .with(s -> s.tolerance = 1e-12));
    all.put(
        "wide-train-async",
        new Scenario(SERVER, 50_000, 1_000_000, 40, Scenario.Values.ONE_HOT).by(TRAIN));
    all.put(
        "huge-model-parallel",
        new Scenario(LBFGS, 200_000, 10_000_000, 40, Scenario.Values.ONE_HOT)
            .by(TRAIN)
            .with(s -> s.isModelParallel = true));
    return all;
  }

  static Set<String> names() {
    return scenarios().keySet();
  }

  @ParameterizedTest
  @MethodSource("names")
  void thePlanIsTheApprovedOne(String name) throws IOException {
    Scenario scenario = scenarios().get(name);
    List<Decision> lines = scenario.decisions();
    String plan = Decision.text(scenario.isBatch ? lines : scenario.memory().addTo(lines)) + "\n";
    Path file = FOLDER.resolve(name + ".txt");
    if (Boolean.getBoolean("approvePlans")) {
      Files.writeString(file, plan);
    }
    assertThat(plan).isEqualToNormalizingNewlines(Files.readString(file));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "large-fm-sync",
        "large-fm-async",
        "large-ratings-sync",
        "replicas-fm-gossip",
        "wide-train-async"
      })
  void theStatedMemoryKeepsThePlan(String name) {
    Scenario scenario = scenarios().get(name);
    List<String> before = scenario.decisions().stream().map(Decision::value).toList();
    MemoryPlan memory = scenario.memory();
    Resources given = scenario.resources;
    long executor = (long) (memory.executorBytes() + memory.rowBytes());
    assertThat(memory.executorBytes()).isLessThan((double) given.executorHeapBytes());

    scenario.resources =
        Machines.cluster(
            given.isLocal(),
            given.ownsSlots(),
            given.numSlots(),
            given.isLocal() ? executor : (long) memory.driverBytes(),
            given.numExecutors(),
            given.slotsPerExecutor(),
            executor,
            given.linkBytesPerSecond());

    assertThat(scenario.decisions()).extracting(Decision::value).isEqualTo(before);
  }

  @Test
  void everyFileHasAScenario() throws IOException {
    try (Stream<Path> files = Files.list(FOLDER)) {
      assertThat(files.map(file -> file.getFileName().toString().replace(".txt", "")))
          .containsExactlyInAnyOrderElementsOf(names());
    }
  }
}
