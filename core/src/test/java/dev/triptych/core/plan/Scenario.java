package dev.triptych.core.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.mlp.MultilayerPerceptron;
import dev.triptych.core.family.ratings.AlternatingPlan;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.family.ratings.RatingsPlan;
import dev.triptych.core.family.ratings.UserRatings;
import dev.triptych.core.incremental.IncrementalPlan;
import dev.triptych.core.incremental.ReplayPlan;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Prior;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.plan.Method.Family;
import dev.triptych.core.training.Decision;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A problem with its request, planned without Spark. A few generated rows stand for all of them.
 */
final class Scenario {
  static final Resources LAPTOP = Machines.single(true, true, 2, 4L << 30);
  static final Resources CLUSTER = Machines.single(false, false, 32, 8L << 30);

  static final Resources MANY_CORES = Machines.single(true, true, 32, 8L << 30);
  static final Resources TEST_HOSTS =
      Machines.cluster(false, false, 16, 4L << 30, 4, 4, 3L << 30, Resources.DEFAULT_LINK);
  static final Resources LARGE_CLUSTER =
      Machines.cluster(false, false, 200, 4L << 30, 25, 8, 16L << 30, 1.25e9);

  /** What the stored values look like. */
  enum Values {
    /** One of many Zipf-distributed categories for each field. */
    ONE_HOT,
    /** The same, except that the first field is one numeric column. */
    COUNTS_AND_ONE_HOT,
    TF_IDF,
    GAUSSIAN,
    /** Years, prices and rates. */
    RAW_TABLE
  }

  private static final int GENERATED_ROWS = 2048;

  FrontEnd frontEnd = FrontEnd.ESTIMATOR;
  Resources resources = LAPTOP;
  Family family;
  boolean isModelParallel;
  Model model;
  Regularizer penalty = new Regularizer(1e-4, 0);
  boolean standardization;
  boolean hasHeavyRows;
  int numPartitions = 8;
  int maxIter = 100;
  Integer workers;
  Request.StepSettings steps = Request.StepSettings.NONE;
  Double epochs;
  Double tolerance;
  Double target;
  Integer localPasses;
  String aggregation;
  Boolean refinement;
  Double validationFraction;
  double minorityShare = 0.25;
  ValidationPlan.Size validationRows;
  boolean isAlgorithmSet;
  boolean isPenaltySet;
  boolean isRace;
  boolean isBatch;
  ReplicaRequest replicas;
  Request.Balancing balancing = Request.Balancing.STEALING;
  QualityTarget qualityTarget;

  private Plan lastDescribed;
  private final long numRows;
  private final int numFeatures;
  private final int valuesPerRow;
  private final Values values;

  Scenario(Family family, long numRows, int numFeatures, int valuesPerRow, Values values) {
    this.family = family;
    this.numRows = numRows;
    this.numFeatures = numFeatures;
    this.valuesPerRow = valuesPerRow;
    this.values = values;
    this.model = new LinearModel(new LogisticLoss(), numFeatures, true);
  }

  static Scenario census(Family family) {
    return new Scenario(family, 32_000, 126, 14, Values.ONE_HOT);
  }

  static Scenario clicks(Family family) {
    return new Scenario(family, 2_000_000, 156_000, 39, Values.ONE_HOT);
  }

  static Scenario text(Family family) {
    return new Scenario(family, 100_000, 50_000, 50, Values.TF_IDF);
  }

  static Scenario table(Family family) {
    return new Scenario(family, 5000, 12, 12, Values.RAW_TABLE);
  }

  static Scenario dense(Family family) {
    return new Scenario(family, 1_000_000, 100, 100, Values.GAUSSIAN);
  }

  /** Users with a hundred ratings each. */
  static Scenario ratings(Family family, RatingLoss loss) {
    return new Scenario(family, 50_000, 10_000, 100, Values.ONE_HOT)
        .with(
            s -> {
              s.model = new ItemFactors(loss, 10_000, 10, 100);
              s.penalty = new Regularizer(0, 0);
            });
  }

  /** A click log at the size of a large cluster. */
  static Scenario wideClicks(Family family) {
    return new Scenario(family, 1_000_000_000, 1 << 24, 39, Values.ONE_HOT)
        .on(LARGE_CLUSTER)
        .with(s -> s.numPartitions = 2000);
  }

  static Scenario wideMachine(Family family) {
    return new Scenario(family, 100_000_000, 1 << 22, 39, Values.ONE_HOT)
        .on(LARGE_CLUSTER)
        .with(s -> s.model = new FactorizationMachine(new LogisticLoss(), 1 << 22, 8, 0.01));
  }

  static Scenario manyRatings(Family family) {
    return new Scenario(family, 20_000_000, 2_000_000, 100, Values.ONE_HOT)
        .on(LARGE_CLUSTER)
        .with(
            s -> {
              s.model = new ItemFactors(RatingLoss.withBiases(3.5, 1, 0.1), 2_000_000, 64, 100);
              s.penalty = new Regularizer(0, 0);
            });
  }

  Scenario with(Consumer<Scenario> change) {
    change.accept(this);
    return this;
  }

  /** Leaves the workers to the planner, as an estimator's defaults do. */
  Scenario on(Resources cluster) {
    resources = cluster;
    replicas = new ReplicaRequest(null, null);
    return this;
  }

  Scenario by(FrontEnd other) {
    frontEnd = other;
    return this;
  }

  /** Returns the memory of the latest {@link #decisions}. */
  MemoryPlan memory() {
    if (model instanceof ItemFactors items && family == Family.LBFGS) {
      int numUsers = (int) numRows;
      boolean keepsUsers =
          RatingsPlan.keepsUsers(numUsers, numFeatures, items.rank(), false, resources).value();
      return RatingsPlan.memory(
          numRows * valuesPerRow, numUsers, numFeatures, items.rank(), keepsUsers, resources);
    }
    return MemoryPlan.of(lastDescribed, resources);
  }

  /** Returns the lines that users read. Sync mode trains ratings by alternating least squares. */
  List<Decision> decisions() {
    if (model instanceof ItemFactors items && family == Family.LBFGS) {
      RatingLoss loss = items.loss();
      long numRatings = numRows * valuesPerRow;
      boolean hasBiases = !loss.isImplicit() && RatingsPlan.biases(request(), numRatings).value();
      AlternatingPlan.Candidate planned =
          new AlternatingPlan.Candidate(
              hasBiases ? loss : RatingLoss.ofMllib(loss.isImplicit(), loss.alpha(), 0.1),
              items.rank());
      assertThat(
              RatingsPlan.ofSync((int) numRows, numFeatures, items.rank(), false, resources)
                  .value())
          .isEqualTo(RatingsPlan.Solver.ALTERNATING);
      return withUsers(
          items,
          AlternatingPlan.of(request(), planned, numRatings, 10, null)
              .decisions(
                  numRows * valuesPerRow,
                  (int) numRows,
                  numFeatures,
                  RatingsPlan.workers(
                      new Choice<>(resources.numSlots(), "one per task slot"), (int) numRows)));
    }
    Plan plan = plan();
    lastDescribed = plan;
    if (model instanceof ItemFactors items) {
      return withUsers(items, plan.decisions());
    } else if (plan.request().method().isSharded()) {
      return Stream.concat(Stream.of(sharding().line()), plan.decisions().stream()).toList();
    }
    return !isBatch
        ? plan.decisions()
        : IncrementalPlan.decisions(
            plan.decisions(),
            ReplayPlan.of(model, numFeatures, null, 0, 1, 1000)
                .decisions(10_000, 10_000, false, false),
            plan.transform().objective(),
            0,
            1,
            4,
            Double.POSITIVE_INFINITY,
            null);
  }

  private List<Decision> withUsers(ItemFactors items, List<Decision> lines) {
    return Stream.concat(
            lines.stream(),
            RatingsPlan.userLines(
                RatingsPlan.keepsUsers((int) numRows, numFeatures, items.rank(), false, resources))
                .stream())
        .toList();
  }

  private Sharding sharding() {
    return new Sharding(numFeatures, numFeatures, model.parametersPerFeature(), resources);
  }

  Plan plan() {
    return plan(Request.StepSettings.NONE);
  }

  Plan plan(Request.StepSettings saved) {
    Safeguards safeguards =
        model instanceof ItemFactors
            ? Planner.safeguards(request(), model, numRows, numRows * valuesPerRow)
            : Safeguards.of(request(), numRows, numRows * valuesPerRow);
    if (safeguards.heldOut().value() > 0 && !(model instanceof ItemFactors)) {
      safeguards =
          safeguards.stratified(minorityShare * (double) numRows, numRows, numRows * valuesPerRow);
    }
    Request request = safeguards.request();
    long heldOut = safeguards.heldOut().value();
    long[] rowsPerPartition = new long[numPartitions];
    Arrays.fill(rowsPerPartition, numRows / numPartitions);
    Layout.Input input =
        new Layout.Input(
            rowsPerPartition,
            numFeatures,
            numRows * valuesPerRow,
            model.parametersPerFeature(),
            ModelFamily.of(model).numHiddenWeights());
    double shareOfStorage =
        8.0 * (double) input.numStored() / (0.6 * (double) resources.driverHeapBytes());
    Layout layout = Planner.layout(request(), input, resources);
    if (!(model instanceof ItemFactors)) { // Ratings have their own shuffle.
      layout = layout.withCachedInput(input, resources, shareOfStorage);
    }
    if (model instanceof ItemFactors items && replicas != null) {
      Replicas planned =
          new UserRatings(items).replicas(request(), numRows, numRows * valuesPerRow, resources);
      layout = planned == null ? layout : new Layout(planned.workers(), layout.inPlace(), planned);
    }
    ExampleBlock rows = rows(GENERATED_ROWS, 1);
    DataProfile profile = profile(rows);
    double[] factors = null;
    if (standardization) {
      factors =
          IntStream.range(0, numFeatures)
              .mapToDouble(profile.features()::standardDeviation)
              .map(s -> s == 0 ? 1 : 1 / s)
              .toArray();
    }
    Objective objective = new Objective(model, penalty);
    if (isBatch) {
      double[] ones = new double[model.numParameters()];
      Arrays.fill(ones, 1);
      objective =
          objective.withPrior(new Prior(ones, ones, ones, null), Arrays.copyOf(ones, numFeatures));
    }
    Preparation preparation =
        Planner.prepare(
            request,
            safeguards.objective(objective, summary(layout, rows)),
            factors,
            summary(layout, rows));
    FeatureTransform transform = preparation.transform().value();
    Workload work =
        new Workload(
            transform.objective(),
            summary(layout, transform.rows().apply(rows)),
            1,
            () -> (double) numRows);
    Plan plan =
        Planner.plan(
            safeguards,
            preparation,
            work,
            resources,
            saved,
            null,
            heldOut > 0
                ? new ValidationPlan.Size(heldOut, heldOut * valuesPerRow)
                : validationRows);

    return family.usesServers()
        ? plan.with(ServerPlan.of(plan, work, resources, null, true))
        : plan;
  }

  Request request() {
    Request request = requestOfFit();
    boolean isSharded =
        frontEnd == FrontEnd.ESTIMATOR
            && model instanceof LinearModel
            && Sharding.suits(request)
            && sharding().isNeeded();
    Method method = request.method();
    return request.with(
        isSharded && !isBatch ? new Method(Family.SHARDED_LBFGS, method.name(), false, 1) : method,
        isBatch
            ? IncrementalPlan.ofBatch(request.validationRequest())
            : request.validationRequest());
  }

  private Request requestOfFit() {
    String name = family.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    return frontEnd.request(
        new Method(family, name, isModelParallel, 1),
        this,
        (frontEnd.compares() && !isRace)
                || (model instanceof ItemFactors items && items.loss().isImplicit())
            ? ValidationRequest.NONE
            : new ValidationRequest(
                model instanceof FactorizationMachine
                    || model instanceof MultilayerPerceptron
                    || model instanceof ItemFactors,
                validationRows != null,
                validationFraction,
                null,
                isPenaltySet,
                isAlgorithmSet,
                null,
                qualityTarget));
  }

  private DataProfile profile(ExampleBlock rows) {
    DataProfile profile = new DataProfile(numFeatures > 1_000_000 ? 0 : numFeatures);
    profile.add(rows);
    return profile;
  }

  private DataSummary summary(Layout layout, ExampleBlock rows) {
    double norm =
        IntStream.range(0, rows.numRows()).mapToDouble(rows::squaredNorm).average().orElseThrow();
    return new DataSummary(
        layout, numRows, numFeatures, numRows * valuesPerRow, norm, profile(rows), rows);
  }

  ExampleBlock rows(int count, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    BlockBuilder rows = new BlockBuilder(numFeatures);
    int field = numFeatures / valuesPerRow;
    for (int r = 0; r < count; r++) {
      int[] indices = new int[valuesPerRow];
      double[] stored = new double[valuesPerRow];
      double score = 0;
      for (int k = 0; k < valuesPerRow; k++) {
        indices[k] = k * field + (int) StrictMath.pow(field + 1, random.nextDouble()) - 1;
        indices[0] = values == Values.COUNTS_AND_ONE_HOT ? 0 : indices[0];
        double z = field == 1 ? random.nextGaussian() : 1;
        score += 2 * z * StrictMath.sin(1.7 * indices[k]) / Math.sqrt(valuesPerRow);
        stored[k] =
            switch (values) {
              case ONE_HOT, GAUSSIAN -> z;
              case COUNTS_AND_ONE_HOT -> k == 0 ? 1 + random.nextInt(9) : 1;
              case TF_IDF -> StrictMath.log(2 + indices[k] % field) * (1 + random.nextInt(3));
              case RAW_TABLE -> k == 0 ? 2000 + 5 * z : z * StrictMath.pow(10, k % 4);
            };
      }
      boolean isPositive = random.nextDouble() < 1 / (1 + StrictMath.exp(-score));
      double label =
          switch (model.labelKind()) {
            case BINARY -> isPositive ? 1 : -1;
            case CLASS, COUNT -> isPositive ? 1 : 0;
            case REAL -> 300_000 + 50_000 * score;
          };
      rows.addSparse(label, indices, stored, valuesPerRow);
      rows.weigh(!hasHeavyRows ? 1 : r % 100 == 0 ? 90 : 0.1);
    }
    return rows.build();
  }
}
