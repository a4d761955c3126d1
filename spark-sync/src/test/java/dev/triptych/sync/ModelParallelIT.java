package dev.triptych.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.linear.Softmax;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.loss.Losses;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.ColumnPartitions;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.sync.SyncSettings.Aggregation;
import dev.triptych.sync.SyncSettings.Algorithm;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerTaskStart;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Model parallelism against data parallelism, with more workers than task slots. */
@Timeout(60)
@Tag("slow")
class ModelParallelIT {
  private static final long SEED = 20261226;
  private static final int WORKERS = 3;
  private static final int ROWS = 100;
  private static final int CLASSES = 3;
  private static final int BATCH = 7;

  /** Too many for the Hessian estimate, which only data parallelism has. */
  private static final int FEATURES = 700;

  private static final Map<LabelKind, TrainingData> DATA = new HashMap<>();
  private static final Map<ColumnPartitions.Request, ColumnPartitions> COLUMNS = new HashMap<>();
  private static final ModelParallelTrainer TRAINER =
      new ModelParallelTrainer(
          request -> COLUMNS.computeIfAbsent(request, ColumnPartitions::new), null);

  @AfterAll
  static void release() {
    COLUMNS.values().forEach(ColumnPartitions::close);
    COLUMNS.keySet().forEach(request -> request.data().unpersist());
  }

  static Stream<String> models() {
    return Stream.concat(Losses.names().stream(), Stream.of("softmax"));
  }

  static List<String> optimizers() {
    return Optimizers.names();
  }

  @ParameterizedTest
  @MethodSource("models")
  void everyModelGetsTheDataParallelWeights(String name) {
    Model model = model(name, true);
    assertSameSteps(new Objective(model, 0.01), settings(Algorithm.LBFGS, "sgd", 8));
    assertSameSteps(
        new Objective(model, new Regularizer(0.01, 0.003)), settings(Algorithm.SGD, "adagrad", 2));
  }

  @ParameterizedTest
  @MethodSource("optimizers")
  void everyOptimizerGetsTheDataParallelWeights(String name) {
    assertSameSteps(new Objective(model("logistic", true), 0.01), settings(Algorithm.SGD, name, 3));
  }

  @ParameterizedTest
  @CsvSource({
    "LBFGS,logistic,true,0.003",
    "LBFGS,softmax,true,0.003",
    "LBFGS,linear,false,0.003",
    "LBFGS,softmax,false,0",
    "GD,softmax,true,0",
    "GD_LINE_SEARCH,logistic,true,0"
  })
  void fullPassesGetTheDataParallelWeights(
      Algorithm algorithm, String name, boolean intercept, double l1) {
    assertSameSteps(
        new Objective(model(name, intercept), new Regularizer(0.01, l1)),
        settings(algorithm, "sgd", 10));
  }

  @ParameterizedTest
  @EnumSource(names = {"LBFGS", "SGD"})
  void warmStartsAndPenaltiesPerFeatureReachTheirWorkers(Algorithm algorithm) {
    Model model = model("softmax", true);
    SplittableRandom random = new SplittableRandom(SEED);
    double[] start = random.doubles(model.numParameters(), -0.1, 0.1).toArray();
    FeatureStatistics features = data(model).featureStatistics();
    Arrays.setAll(
        start, k -> k / CLASSES < FEATURES && features.count(k / CLASSES) == 0 ? 0 : start[k]);
    Objective objective =
        new Objective(model, new Regularizer(0.01, 0.001))
            .ofScaledFeatures(random.doubles(FEATURES, 0.5, 2).toArray())
            .startingFrom(start);

    assertSameSteps(objective, settings(algorithm, "adam", 6));
  }

  @Test
  void batchesAndPassesSpanTheBlocksOfLargeWorkers() {
    TrainingData data = load(rows(LabelKind.BINARY, 530_000, 5, 1), 2);
    RunSettings run = run(2, "sgd", 1.2).with(new Steps(50_000, StepSize.constant(1), new Sgd()));

    assertThat(data.isStreamed()).isTrue();
    Objective objective = new Objective(new LinearModel(new LogisticLoss(), 5, true), 0.01);
    assertSameSteps(objective, data, new SyncSettings(run, Algorithm.SGD));
    assertSameSteps(objective, data, new SyncSettings(run, Algorithm.GD));
  }

  @Test
  void denseRowsTrainWithMoreWorkersThanColumns() {
    TrainingData data = load(rows(LabelKind.REAL, ROWS, 2, 2).toDense(), WORKERS);

    assertSameSteps(
        new Objective(new LinearModel(new SquaredLoss(), 2, false), 0.01),
        data,
        settings(Algorithm.SGD, "sgd", 2));
  }

  @ParameterizedTest
  @ValueSource(ints = {FEATURES, 100_000_000})
  void trafficFollowsTheDocumentedFormulaForAnyNumberOfFeatures(int numFeatures) {
    TrainingData data = load(rows(LabelKind.CLASS, ROWS, numFeatures, 8), WORKERS);
    Model model = new Softmax(CLASSES, numFeatures, true);
    long bytesPerValue = 16 * (WORKERS - 1); // One task per worker.

    TrainingRun sgd = trainWithoutWeights(model, 0, data, Algorithm.SGD);
    TrainingRun lbfgs = trainWithoutWeights(model, 0, data, Algorithm.LBFGS);
    TrainingRun owlqn = trainWithoutWeights(model, 0.001, data, Algorithm.LBFGS);

    assertThat(sgd.updates()).isGreaterThan(20);
    assertThat(sgd.bytesSent())
        .isEqualTo(bytesPerValue * sgd.updates() * WORKERS * BATCH * CLASSES);
    Map.of(244, lbfgs, 243, owlqn)
        .forEach(
            (perIteration, run) -> {
              assertThat(run.updates()).isGreaterThan(2);
              for (TracePoint point : run.trace()) {
                long values =
                    Math.round(point.epochs()) * (ROWS * CLASSES + 2)
                        + point.updates() * perIteration;
                assertThat(point.progress().bytes()).isEqualTo(bytesPerValue * values);
              }
            });
  }

  @Test
  void weightsBeyondTheLimitOnResultsReachTheDriver() {
    TrainingData data = load(rows(LabelKind.CLASS, ROWS, 100_000, 200), WORKERS);
    Objective objective = new Objective(new Softmax(CLASSES, 100_000, true), 1e-2);
    SyncSettings settings = settings(Algorithm.SGD, "sgd", 1);
    double[] expected = train(objective, data, settings).collectedWeights();
    SparkConf conf = data.blocks().context().conf();

    conf.set("spark.driver.maxResultSize", "200k");
    try {
      assertThat(train(objective, data, settings).weights()).isEqualTo(expected);
    } finally {
      conf.remove("spark.driver.maxResultSize");
    }
  }

  @Test
  void allWorkersStopTogetherAtTheTargetAndOnDivergence() {
    Objective objective = new Objective(model("linear", true), 0.01);
    TrainingData data = data(objective.model());
    RunSettings run = run(WORKERS, "sgd", 50);
    double target =
        train(objective, data, new SyncSettings(run, Algorithm.SGD)).trace().get(2).objective();

    TrainingRun stopped =
        train(
            objective,
            data,
            new SyncSettings(run.with(new Budget(50, target, null, 6)), Algorithm.SGD));
    TrainingRun diverged =
        train(
            objective,
            data,
            new SyncSettings(
                run.with(new Steps(BATCH, StepSize.constant(1e9), new Sgd())), Algorithm.SGD));

    assertThat(stopped.stopReason()).isEqualTo(StopReason.TARGET_REACHED);
    assertThat(stopped.finalObjective()).isEqualTo(target);
    assertThat(diverged.stopReason()).isEqualTo(StopReason.DIVERGED);
    assertThat(diverged.weights()).isNull();
  }

  @Test
  void aKilledTaskMakesTheRunStartAgain() {
    Objective objective = new Objective(model("logistic", true), 0.01);
    SyncSettings settings =
        new SyncSettings(
            run(WORKERS, "sgd", 6).with(Stragglers.paced(150_000_000, Map.of())), Algorithm.SGD);
    TrainingData data = data(objective.model());
    AtomicBoolean killed = new AtomicBoolean();
    SparkContext spark = SparkSessions.localContext().sc();
    AtomicLong lastTask = new AtomicLong();
    SparkListener listener =
        new SparkListener() {
          @Override
          public void onTaskStart(SparkListenerTaskStart start) {
            lastTask.set(start.taskInfo().taskId());
          }
        };
    spark.addSparkListener(listener);
    TrainingRun run;
    try {
      run =
          TRAINER.train(
              objective,
              data,
              settings,
              (epochs, of) -> {
                if (epochs > 0 && !killed.getAndSet(true)) {
                  spark.killTaskAttempt(lastTask.get(), true, "test");
                }
              });
    } finally {
      spark.removeSparkListener(listener);
    }

    assertThat(run.settings()).containsEntry("restarts", "1");
    assertThat(largestDifference(run, train(objective, data, settings(Algorithm.SGD, "sgd", 6))))
        .isLessThan(1e-12);
  }

  @Test
  void aLoneWorkerStopsWhenItsJobIsCancelled() {
    TrainingData data = load(rows(LabelKind.BINARY, ROWS, FEATURES, 8), 1);
    SyncSettings endless = new SyncSettings(run(1, "sgd", 1e9), Algorithm.SGD);
    ProgressListener cancels =
        (epochs, of) -> {
          if (epochs > 0) {
            SparkSessions.localContext().cancelAllJobs();
          }
        };

    assertThatThrownBy(
            () ->
                TRAINER.train(new Objective(model("logistic", true), 0.01), data, endless, cancels))
        .hasMessageContaining("cancelled");
    Awaitility.await()
        .until(
            () ->
                Thread.getAllStackTraces().keySet().stream()
                    .noneMatch(thread -> thread.getName().startsWith("triptych-worker")));
  }

  @Test
  void otherModelsAndAlgorithmsAreRefused() {
    Objective linear = new Objective(model("logistic", true), 0.01);
    TrainingData data = data(linear.model());
    Objective machine =
        new Objective(FactorizationMachine.ofRatings(350, 350, 2, true, 0, 0.1), 0.01);

    assertThatThrownBy(() -> train(machine, data, settings(Algorithm.SGD, "sgd", 1)))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining("expected a linear or softmax model, got FactorizationMachine");
    assertThatThrownBy(() -> train(linear, data, settings(Algorithm.SVRG, "sgd", 1)))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining("svrg needs whole rows");
  }

  private static void assertSameSteps(Objective objective, SyncSettings settings) {
    assertSameSteps(objective, data(objective.model()), settings);
  }

  private static void assertSameSteps(
      Objective objective, TrainingData data, SyncSettings settings) {
    TrainingRun byRows =
        new SyncTrainer()
            .train(objective, data, settings.with(Aggregation.ALL_REDUCE), ProgressListener.SILENT);

    TrainingRun byColumns = train(objective, data, settings);

    assertThat(byRows.finalObjective()).isLessThan(byRows.trace().get(0).objective());
    assertThat(largestDifference(byColumns, byRows)).as("seed %d", SEED).isLessThan(1e-9);
    assertThat(byColumns.participants().timeline().workers())
        .allMatch(each -> Math.min(each.waiting(), each.communicating()) >= 0);
    assertThat(byColumns.updates()).isEqualTo(byRows.updates());
    assertThat(objectives(byColumns)).containsExactly(objectives(byRows), within(1e-10));
  }

  /** AssertJ takes minutes to describe two long arrays that differ. */
  private static double largestDifference(TrainingRun one, TrainingRun other) {
    double[] a = one.collectedWeights();
    double[] b = other.collectedWeights();
    assertThat(a).hasSameSizeAs(b);
    return IntStream.range(0, a.length).mapToDouble(k -> Math.abs(a[k] - b[k])).max().orElseThrow();
  }

  private static double[] objectives(TrainingRun run) {
    return run.trace().stream().mapToDouble(TracePoint::objective).toArray();
  }

  private static TrainingRun trainWithoutWeights(
      Model model, double l1, TrainingData data, Algorithm algorithm) {
    Objective objective = new Objective(model, new Regularizer(0.01, l1));
    return train(objective, data, settings(algorithm, "sgd", 8).withoutWeights());
  }

  private static TrainingRun train(Objective objective, TrainingData data, SyncSettings settings) {
    return TRAINER.train(objective, data, settings, ProgressListener.SILENT);
  }

  private static SyncSettings settings(Algorithm algorithm, String optimizer, double epochs) {
    return new SyncSettings(run(WORKERS, optimizer, epochs), algorithm);
  }

  private static RunSettings run(int workers, String optimizer, double epochs) {
    return new RunSettings(
        workers,
        Budget.of(epochs, 6),
        new Steps(BATCH, StepSize.constant(0.05), Optimizers.byName(optimizer).orElseThrow()),
        SEED,
        Stragglers.none(),
        Duration.ofSeconds(30));
  }

  private static Model model(String name, boolean intercept) {
    return name.equals("softmax")
        ? new Softmax(CLASSES, FEATURES, intercept)
        : new LinearModel(Losses.byName(name).orElseThrow(), FEATURES, intercept);
  }

  private static TrainingData data(Model model) {
    return DATA.computeIfAbsent(
        model.labelKind(), kind -> load(rows(kind, ROWS, FEATURES, 8), WORKERS));
  }

  private static TrainingData load(ExampleBlock rows, int workers) {
    return DataLoader.fromRdd(
        SparkSessions.localContext().parallelize(List.of(rows), 1),
        LoadOptions.of(workers, SEED, LabelKind.REAL));
  }

  /** Weighted rows with positive values, so that centering matters. */
  private static ExampleBlock rows(LabelKind kind, int numRows, int numFeatures, int perRow) {
    SplittableRandom random = new SplittableRandom(SEED);
    BlockBuilder builder = new BlockBuilder(numFeatures);
    for (int row = 0; row < numRows; row++) {
      int[] columns = random.ints(0, numFeatures).distinct().limit(perRow).sorted().toArray();
      int label = random.nextInt(4) == 0 ? random.nextInt(CLASSES) : columns[0] % CLASSES;
      builder.addSparse(
          kind == LabelKind.BINARY ? (label == 0 ? 1 : -1) : label,
          columns,
          random.doubles(perRow, 0.5, 2).toArray(),
          perRow);
      builder.weigh(row % 2 == 0 ? 0.5 : 1.5);
    }
    return builder.build();
  }
}
