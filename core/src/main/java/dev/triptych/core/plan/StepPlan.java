package dev.triptych.core.plan;

import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.AutoStepSize;
import dev.triptych.core.optimizer.AveragedAdaGrad;
import dev.triptych.core.optimizer.DampedAdaGrad;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Steps;
import java.util.Arrays;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The optimizer, mini-batch and step size of a run. */
public record StepPlan(
    Choice<Optimizer> optimizer,
    Choice<Integer> batchSize,
    Choice<Double> stepSize,
    Choice<StepSize.Schedule> schedule) {

  /** The mini-batch of optimizers that do not average away noise. */
  public static final int USUAL_BATCH = 128;

  private static final int STEPS_PER_EPOCH = 256;
  private static final int MIN_BATCH = 4;

  /** AdaGrad overshoots at first, so even a short run needs this many steps. */
  static final double MIN_STEPS = 300;

  /** Up to this many concurrent gradients, the tuned step size is stable. */
  private static final double MAX_STABLE_IN_FLIGHT = 8;

  /** Below this share of non-zero values, most features are rare. */
  private static final double MAX_DAMPED_DENSITY = 0.01;

  /** With λn below this, a single row outweighs the penalty, and rare features need long steps. */
  private static final double MIN_DAMPED_PENALTY = 0.25;

  public Steps steps() {
    return new Steps(
        batchSize.value(), new StepSize(schedule.value(), stepSize.value()), optimizer.value());
  }

  /**
   * Chooses what neither the request nor a checkpoint fixes.
   *
   * @param takesSteps false if a line search makes all updates, so that no step size is tuned
   */
  static StepPlan of(
      Safeguards safeguards,
      Request.StepSettings saved,
      Workload work,
      double epochs,
      boolean takesSteps) {
    StepPlan plan = choose(safeguards, saved, work, epochs, takesSteps);
    return !safeguards.request().has(Request.Option.SERVER_STEPS)
        ? plan
        : new StepPlan(
            shared(plan.optimizer), shared(plan.batchSize), shared(plan.stepSize), plan.schedule);
  }

  /** Chooses the local steps of replicas, each of which is a sequential run on its own rows. */
  static StepPlan ofReplicas(
      ReplicaPlan replicas, Safeguards safeguards, Request.StepSettings saved, Workload work) {
    FlexibleSteps own = ReplicaPlan.rules(safeguards, work);
    Choice<Double> stepSize =
        pick(safeguards.request().steps().stepSize(), saved.stepSize(), () -> own.stepSize(work));
    double rows =
        own.smoothingDivisor(replicas.gain(), replicas.count()) * replicas.batchSize().value();
    return new StepPlan(
        pick(null, saved.optimizer(), () -> own.optimizer(work, stepSize.value(), rows, 1)),
        replicas.batchSize(),
        stepSize,
        new Choice<>(StepSize.Schedule.CONSTANT, ""));
  }

  private static <T> Choice<T> shared(Choice<T> choice) {
    return new Choice<>(choice.value(), "the same in all modes");
  }

  private static int numInFlight(Method method, Workload work) {
    return method.family() == Method.Family.SERVER ? work.data().numWorkers() : 1;
  }

  private static StepPlan choose(
      Safeguards safeguards,
      Request.StepSettings saved,
      Workload work,
      double epochs,
      boolean takesSteps) {
    Request request = safeguards.request();
    Request.StepSettings set = request.steps();
    Method.Family family = request.stepMethod().family();
    int numInFlight = numInFlight(request.method(), work);
    FlexibleSteps own = work.family().steps(safeguards);
    if (own != null) {
      return flexible(own, request, saved, work, epochs, numInFlight);
    }
    boolean isAdaptive =
        set.optimizer() == null && (family.usesServers() || family.isAdaptiveGossip());
    boolean averages =
        (isAdaptive && family != Method.Family.PAIRWISE_GOSSIP) || request.maxLocalPasses() > 0;
    int largeBatch =
        isAdaptive && work.isConvex()
            ? batchThatOutweighsMessage(request.stepMethod(), work, epochs)
            : 0;

    Choice<Integer> batch =
        pick(
            set.batchSize(),
            saved.batchSize(),
            () -> batchSize(family, work.data(), averages, largeBatch));
    Choice<Optimizer> optimizer =
        pick(
            set.optimizer(),
            saved.optimizer(),
            () -> {
              if (largeBatch > USUAL_BATCH && hasRareFeatures(work)) {
                return damped(work, batch.value(), request.method().pushEvery(), numInFlight);
              } else if (averages) {
                return new Choice<>(AveragedAdaGrad.of(numInFlight), "needs no decay schedule");
              }
              return new Choice<>(
                  family.takesPlainSteps() ? new Sgd() : new AdaGrad(), "the algorithm's default");
            });
    Optimizer rule = optimizer.value();
    return new StepPlan(
        optimizer,
        batch,
        pick(
            set.stepSize(),
            saved.stepSize(),
            () ->
                takesSteps && rule.averages()
                    ? tunedStepSize(family, work, rule, numInFlight(request.stepMethod(), work))
                    : new Choice<>(
                        stepSizeByScale(rule, work.objective(), work.data()),
                        "from the scale of the data")),
        pick(
            set.schedule(),
            saved.schedule(),
            () ->
                new Choice<>(
                    family.takesPlainSteps() || rule.averages()
                        ? StepSize.Schedule.CONSTANT
                        : AutoStepSize.schedule(rule.name()),
                    "")));
  }

  private static StepPlan flexible(
      FlexibleSteps own,
      Request request,
      Request.StepSettings saved,
      Workload work,
      double epochs,
      int numInFlight) {
    Request.StepSettings set = request.steps();

    DataSummary data = work.data();
    Choice<Integer> batch =
        pick(
            set.batchSize(),
            saved.batchSize(),
            () -> own.batchSize(request.stepMethod(), work, epochs));
    Choice<Double> stepSize =
        own.adjusted(
            pick(set.stepSize(), saved.stepSize(), () -> own.stepSize(work)), request, work);
    double rows = rowsPerUpdate(request.method(), batch.value(), data);
    return new StepPlan(
        pick(
            null,
            saved.optimizer(),
            () -> own.optimizer(work, stepSize.value(), rows, numInFlight)),
        batch,
        stepSize,
        pick(set.schedule(), saved.schedule(), () -> new Choice<>(StepSize.Schedule.CONSTANT, "")));
  }

  private static double rowsPerUpdate(Method method, int batchSize, DataSummary data) {
    double rows =
        batchSize == 0
            ? (double) data.numRows() / data.numWorkers()
            : (double) batchSize * method.pushEvery();
    return method.family().averagesGradients() ? rows * data.numWorkers() : rows;
  }

  private static <T> Choice<T> pick(@Nullable T set, @Nullable T saved, Supplier<Choice<T>> rule) {
    if (set != null) {
      return new Choice<>(set, Choice.SET);
    }
    return saved != null ? new Choice<>(saved, Planner.RESUMED) : rule.get();
  }

  /** Returns the mini-batch with which an epoch has 256 steps, between 4 and 128. */
  public static int smallBatch(long numRows, int numWorkers) {
    return (int)
        Math.max(MIN_BATCH, Math.min(USUAL_BATCH, numRows / ((long) STEPS_PER_EPOCH * numWorkers)));
  }

  static Choice<Integer> batchSize(
      Method.Family family, DataSummary data, boolean averages, int largeBatch) {
    if (largeBatch > USUAL_BATCH) {
      return new Choice<>(largeBatch, "computing outweighs a message");
    } else if (!averages) {
      return new Choice<>(USUAL_BATCH, "the optimizer does not average away noise");
    }
    int factor = family.usesServers() ? 2 : 1; // Each step costs a round trip.
    int size = factor * smallBatch(data.numRows(), data.numWorkers());
    return Choice.of(
        Math.min(USUAL_BATCH, size),
        "aims at %d steps per epoch, with %d to %d rows",
        STEPS_PER_EPOCH / factor,
        factor * MIN_BATCH,
        USUAL_BATCH);
  }

  /** On small data the result is small, because an epoch must still have enough steps. */
  private static int batchThatOutweighsMessage(Method method, Workload work, double epochs) {
    DataSummary data = work.data();
    boolean isWide = CostModel.isWide(work.numWeights());
    boolean isServed = method.family().usesServers();
    // A sparse push costs by its keys, of which the rows of a large batch share most.
    double message =
        isServed
            ? (isWide ? 4 : 1) * CostModel.ROUND_TRIPS
            : CostModel.ROUND_TRIPS + CostModel.WEIGHT_EXCHANGE * work.numWeights();
    double perEpoch = isServed ? 128 : isWide ? 48 : 256;
    double minSteps = Math.max(perEpoch, MIN_STEPS / epochs);
    double rows =
        Math.min(
            message / (data.valuesPerRow() * work.objective().model().parametersPerFeature()),
            (double) data.numRows() / data.numWorkers() / minSteps);
    return (int) rows / method.pushEvery();
  }

  private static boolean hasRareFeatures(Workload work) {
    return work.data().density() <= MAX_DAMPED_DENSITY
        && rareFeaturePenalty(work) * (double) work.data().numRows() >= MIN_DAMPED_PENALTY;
  }

  private static Choice<Optimizer> damped(
      Workload work, int batchSize, int pushEvery, int numInFlight) {
    double rowsPerWorker = (double) work.data().numRows() / work.data().numWorkers();
    int rows =
        (int)
            Math.min(
                rowsPerWorker, batchSize == 0 ? rowsPerWorker : (double) batchSize * pushEvery);
    return new Choice<>(
        new DampedAdaGrad(
            AveragedAdaGrad.of(numInFlight),
            rareFeaturePenalty(work),
            numInFlight * rowsPerWorker / rows,
            rows),
        "most features are rare, and undamped steps overshoot them");
  }

  /** Scaling gives each feature its own penalty; too little damping is safer than too much. */
  private static double rareFeaturePenalty(Workload work) {
    long numFeatures = work.data().numFeatures();
    double[] sample = new double[1024];
    Arrays.setAll(
        sample, k -> work.objective().penaltyCurvature((int) (k * numFeatures / sample.length)));
    Arrays.sort(sample);
    return sample[sample.length / 10];
  }

  private static Choice<Double> tunedStepSize(
      Method.Family family, Workload work, Optimizer optimizer, int numInFlight) {
    double best = work.tunedStepSize();
    String trials = work.trials();
    if (family == Method.Family.GRADIENT_TRACKING
        && !(optimizer instanceof DampedAdaGrad)
        && !work.mayOvershoot()) {
      return new Choice<>(2 * best, trials + ", doubled because tracked gradients are less noisy");
    } else if (work.isConvex() && numInFlight > MAX_STABLE_IN_FLIGHT) {
      // All gradients in flight push a weight the same way before any of them sees it move.
      return Choice.of(
          best * Math.sqrt(MAX_STABLE_IN_FLIGHT / numInFlight),
          "%s, reduced for %d stale gradients",
          trials,
          numInFlight);
    }
    return new Choice<>(best, trials);
  }

  /** Returns a step size that suits the optimizer at the scale of the data. */
  public static double stepSizeByScale(Optimizer optimizer, Objective objective, DataSummary data) {
    double penalty =
        objective.isOfScaledFeatures()
            ? IntStream.range(0, data.numFeatures())
                .mapToDouble(objective::penaltyCurvature)
                .max()
                .orElse(0)
            : objective.lambda();
    double curvature = objective.model().curvatureBound(data.meanSquaredNorm()) + penalty;
    return AutoStepSize.of(
        optimizer.name(), Math.max(curvature, 1e-12), data.meanSquaredNorm(), data.valuesPerRow());
  }
}
