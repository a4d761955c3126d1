package dev.triptych.sync;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.data.FeatureMoments;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.loss.PoissonLoss;
import dev.triptych.core.minimizer.Coordinates;
import dev.triptych.core.minimizer.Preconditioned;
import dev.triptych.core.model.Curvature;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.LbfgsPlan;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.RunMonitor;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.WeightTable;
import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.sync.SyncSettings.Aggregation;
import java.io.Serializable;
import java.time.Duration;
import java.util.Arrays;
import org.apache.spark.api.java.JavaSparkContext;
import org.jspecify.annotations.Nullable;

/**
 * The algorithm's settings, which are sent to each long-running task.
 *
 * @param batches that a step takes, of the size that the algorithm needs
 * @param all all examples as one mini-batch
 * @param numRows n
 * @param localStart what comes before L-BFGS, if anything
 * @param curvature what L-BFGS asks for on its way, if it is cheap
 * @param coordinates in which L-BFGS works if nothing better is found out on the way
 * @param labelSums the summed row weights by class, or the weighted sum of all counts, if the
 *     preconditioner uses them
 */
@SuppressWarnings("ArrayRecordComponent")
record TrainingPlan(
    SyncSettings settings,
    MiniBatches batches,
    MiniBatches all,
    long numRows,
    QuasiNewton.@Nullable LocalStart localStart,
    @Nullable Curvature curvature,
    Coordinates coordinates,
    double @Nullable [] labelSums)
    implements Serializable {
  static TrainingPlan of(Objective objective, TrainingData data, SyncSettings settings) {
    check(objective, settings);
    TrainingPlan plain = unprepared(objective, data, settings, objective.hasGivenStart());
    if (settings.algorithm() != SyncSettings.Algorithm.LBFGS) {
      return plain;
    }
    RunSettings run = settings.run();
    LbfgsPlan lbfgs =
        settings.planned() != null
            ? settings.planned()
            : LbfgsPlan.of(
                objective,
                data.asGiven("").summary(),
                settings.localPasses(),
                run.batchSize(),
                run.epochs());
    // A warm-up can be shorter than the run that was planned.
    int warmStartPasses =
        (int) Math.max(0, Math.min(lbfgs.warmStartPasses().value(), Math.round(run.epochs()) - 1));
    return new TrainingPlan(
        settings,
        plain.batches,
        plain.all,
        data.numRows(),
        warmStartPasses == 0
            ? null
            : QuasiNewton.LocalStart.of(objective, data, settings, warmStartPasses),
        lbfgs.hessian(),
        lbfgs.isDiagonal()
            ? plain.preconditioner(objective, statistics(data, run))
            : new Coordinates.Weights(),
        plain.labelSums);
  }

  /** Throws {@link InvalidInputException} if the algorithm cannot minimize the objective. */
  static void check(Objective objective, SyncSettings settings) {
    SyncSettings.Algorithm algorithm = settings.algorithm();
    if (!algorithm.searchesLines()) {
      settings.run().checkStart(objective);
    }
    if (algorithm == SyncSettings.Algorithm.GD_LINE_SEARCH && objective.regularizer().l1() > 0) {
      throw InvalidInputException.of(
          null,
          "%s gd-line-search: an L1 penalty is not differentiable; choose lbfgs",
          Setting.SYNC_ALGORITHM);
    }
  }

  /** Returns a plan without local passes, Hessian estimate or coordinates. */
  static TrainingPlan unprepared(
      Objective objective, TrainingData data, SyncSettings settings, boolean hasGivenStart) {
    MiniBatches all = MiniBatches.of(objective, data, settings, 0);
    int batchSize = settings.run().batchSize();
    return new TrainingPlan(
        settings,
        settings.isFullBatch() ? all : MiniBatches.of(objective, data, settings, batchSize),
        all,
        data.numRows(),
        null,
        null,
        new Coordinates.Weights(),
        labelSums(objective, data, settings, hasGivenStart));
  }

  /** Returns the same steps for one model-parallel worker's slice of the objective. */
  TrainingPlan ofSlice(Objective slice, Coordinates own) {
    return new TrainingPlan(
        settings, batches.with(slice), all.with(slice), numRows, null, null, own, labelSums);
  }

  private static FeatureStatistics statistics(TrainingData data, RunSettings run) {
    return WatchedJob.run(
        JavaSparkContext.fromSparkContext(data.blocks().context()),
        "statistics of " + data.numFeatures() + " features",
        run.maxWait(),
        data::featureStatistics);
  }

  /**
   * Runs a Spark job if the labels determine the curvature, and the intercepts have no prior. That
   * of counts is their rate, once the start predicts it.
   */
  private static double @Nullable [] labelSums(
      Objective objective, TrainingData data, SyncSettings settings, boolean hasGivenStart) {
    Model model = objective.model();
    boolean isRate = ModelFamily.of(model).scoreLoss() instanceof PoissonLoss && hasGivenStart;
    if (!isPreconditioned(model, settings)
        || !(isRate || model.labelKind() == LabelKind.CLASS)
        || !model.hasIntercepts()
        || objective.interceptCurvature() != 0) {
      return null;
    }
    return WatchedJob.run(
        JavaSparkContext.fromSparkContext(data.blocks().context()),
        "sums of the labels",
        settings.run().maxWait(),
        () -> sumByClass(data, model.parametersPerFeature(), isRate));
  }

  private static double[] sumByClass(TrainingData data, int numClasses, boolean isRate) {
    return data.summarize(
        blocks -> {
          double[] sums = new double[numClasses];
          blocks.forEachRemaining(
              block -> {
                for (int row = 0; row < block.numRows(); row++) {
                  sums[Math.min((int) block.label(row), numClasses - 1)] +=
                      block.weight(row) * (isRate ? block.label(row) : 1);
                }
              });
          return sums;
        },
        (sums, more) -> {
          Arrays.setAll(sums, k -> sums[k] + more[k]);
          return sums;
        },
        (long) Double.BYTES * numClasses);
  }

  static boolean isPreconditioned(Model model, SyncSettings settings) {
    return settings.algorithm() == SyncSettings.Algorithm.LBFGS
        && LbfgsPlan.hasDiagonalPreconditioner(model, settings.localPasses());
  }

  /** Returns the diagonal preconditioner of this plan's objective, or of a slice of it. */
  Coordinates preconditioner(Objective objective, FeatureMoments features) {
    Model model = objective.model();
    Preconditioned plain =
        new Preconditioned(
            features,
            model.parametersPerFeature(),
            typicalCurvature(model),
            objective::penaltyCurvature,
            model.hasIntercepts(),
            objective.interceptCurvature());
    return labelSums == null || model.labelKind() != LabelKind.CLASS
        ? plain
        : plain.withClassWeights(labelSums);
  }

  /**
   * Returns the loss's curvature along a score: the mean count, the mean share of a row's class, or
   * its bound. With many classes the bound is far too large, which slows common features.
   */
  private double typicalCurvature(Model model) {
    double bound = model.curvatureBound(model.hasIntercepts() ? 0 : 1);
    if (labelSums != null && model.labelKind() == LabelKind.COUNT && labelSums[0] > 0) {
      return labelSums[0] / (double) numRows;
    } else if (labelSums != null && model.labelKind() == LabelKind.CLASS) {
      double total = Arrays.stream(labelSums).sum();
      return Math.min(bound, Arrays.stream(labelSums).map(sum -> Math.pow(sum / total, 2)).sum());
    }
    return bound;
  }

  /** Call it on the driver: an objective leaves its warm start behind when it is serialized. */
  InitialWeights initialWeights() {
    return objective().initialWeights(settings.run().seed());
  }

  Objective objective() {
    return batches.objective();
  }

  int numParameters() {
    return objective().model().numParameters();
  }

  /** Estimates the size of a {@link RecoveryPoint} of long-running tasks. */
  long recoveryBytes() {
    int stateVectors =
        settings.algorithm().searchesLines() ? 0 : settings.run().optimizer().numStateVectors();
    return (1L + stateVectors + (averages() ? 1 : 0)) * Double.BYTES * numParameters();
  }

  private boolean averages() {
    return settings.algorithm().isStepwise() && settings.run().optimizer().averages();
  }

  /** The algorithm, for a run on these workers. */
  Algorithm on(Workers workers) {
    return switch (settings.algorithm()) {
      case GD, SGD ->
          settings.run().steps().local().sendsChanges()
              ? ofReplicas(workers)
              : averages()
                  ? new AveragedSgd(workers, batches)
                  : new SynchronousTraining(workers, batches);
      case LOCAL_SGD -> new LocalSgd(workers, batches, settings.localSteps());
      case SVRG -> new Svrg(workers, batches, all);
      case GD_LINE_SEARCH, LBFGS -> new QuasiNewton(workers, this);
    };
  }

  private Algorithm ofReplicas(Workers workers) {
    return workers.sharesMemory() && settings.run().steps().local().keepsTable(objective())
        ? new TableSgd(workers, batches)
        : new ReplicaSgd(workers, batches, settings.aggregation() != Aggregation.TREE);
  }

  /** Estimates the heap that one copy of the algorithm takes, with its temporary vectors. */
  long heapBytes() {
    if (settings.run().steps().local().keepsTable(objective())) {
      return WeightTable.REPLICA_BYTES * (long) numParameters();
    }
    int width = objective().model().parametersPerFeature();
    long ofReplica = settings.run().steps().local().numVectors(width);
    return heapBytes(numParameters()) + ofReplica * Double.BYTES * numParameters();
  }

  long heapBytes(long numWeights) {
    return (settings.algorithm().searchesLines() ? 32L : 8L) * Double.BYTES * numWeights;
  }

  /** Updates from one trace point to the next, after {@code done} updates. */
  long snapshotInterval(long done) {
    if (settings.algorithm().searchesLines()) {
      return 1;
    }
    RunSettings run = settings.run();
    double epochsPerUpdate = batchesPerSum() * batches.epochsPerStep();
    return RunMonitor.snapshotInterval(
        run.budget(), done, Math.max(1, Math.round(run.epochs() / epochsPerUpdate)));
  }

  /** Mini-batches that a worker computes before it waits for others, at most. */
  private int batchesPerSum() {
    return switch (settings.algorithm()) {
      case GD, SGD, GD_LINE_SEARCH -> 1;
      case LOCAL_SGD -> settings.localSteps();
      case SVRG -> 2;
      case LBFGS -> localStart == null ? 1 : localStart.stepsPerPass();
    };
  }

  /** The longest that any sum may take. */
  Duration maxWait() {
    return maxWait(batchesPerSum());
  }

  /** The bound of a sum: of a wait, and what stragglers are asked to take. */
  Duration maxWait(int numBatches) {
    RunSettings run = settings.run();
    long delay = 0;
    for (int worker = 0; worker < run.numWorkers(); worker++) {
      delay = Math.max(delay, run.stragglers().totalNanos(worker, 0, 0));
    }
    return run.maxWait().plusNanos(numBatches * delay);
  }
}
