package dev.triptych.sync;

import dev.triptych.core.minimizer.Coordinates;
import dev.triptych.core.minimizer.Lbfgs;
import dev.triptych.core.minimizer.Lbfgs.Evaluation;
import dev.triptych.core.minimizer.Lbfgs.Minimum;
import dev.triptych.core.minimizer.Lbfgs.Watcher;
import dev.triptych.core.minimizer.NewtonCoordinates;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.Curvature;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.spark.data.TrainingData;
import java.io.Serializable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * L-BFGS, OWL-QN where the objective has an L1 term, or gradient descent with a line search: the
 * workers compute F and its gradient over all examples, the minimizer decides where to look next.
 * An epoch is a pass over the data, an update an iteration; the last line search may end a few
 * passes beyond what was asked for.
 */
final class QuasiNewton implements Algorithm {
  private final Workers workers;
  private final TrainingPlan plan;
  private final Objective objective;
  private final long maxPasses;
  private int passes;
  private boolean isRestart;
  private @Nullable StopReason stopped;

  /**
   * How L-BFGS gets a good start: in a few passes every worker trains on its own examples, and
   * after each the weights are averaged (Agarwal et al., A reliable effective terascale linear
   * learning system, JMLR 2014). One MapReduce job each, where steps on mini-batches would take
   * hundreds. Where the second derivatives are known, one such pass is enough.
   *
   * @param batches whose optimizer averages its weights
   * @param numPasses K ≥ 1
   * @param stepsPerPass mini-batches of every worker in a pass
   */
  record LocalStart(MiniBatches batches, int numPasses, int stepsPerPass) implements Serializable {
    static LocalStart of(
        Objective objective, TrainingData data, SyncSettings settings, int numPasses) {
      RunSettings run = settings.run();
      int stepsPerPass = (int) Math.max(1, Math.round(1 / data.epochsPerStep(run.batchSize())));
      double[] shares = MiniBatches.of(objective, data, settings, run.batchSize()).shares();
      return new LocalStart(
          new MiniBatches(objective, run, run.batchSize(), shares, 1.0 / stepsPerPass),
          numPasses,
          stepsPerPass);
    }
  }

  QuasiNewton(Workers workers, TrainingPlan plan) {
    this.workers = workers;
    this.plan = plan;
    this.objective = plan.objective();
    this.maxPasses = Math.max(1, Math.round(plan.settings().run().epochs()));
  }

  @Override
  public Outcome run(double[] start, Observer observer) {
    LocalStart local = plan.localStart();
    double[] weights = local == null ? start : trainLocally(local, start, observer);
    if (stopped != null) {
      return new Outcome(stopped, passes, weights);
    }
    return descend(weights, passes, observer);
  }

  /**
   * Keeps the iterate and the iteration count; the curvature pairs are collected anew. The passes
   * that recompute the gradient and the Hessian there have been counted already.
   */
  @Override
  public Outcome resume(RecoveryPoint from, Observer observer) {
    int repeated = plan.curvature() == null ? 1 : 2;
    passes = Math.max(0, Math.toIntExact(Math.round(from.progress().epochs())) - repeated);
    isRestart = true;
    return descend(from.weights(), from.progress().updates(), observer);
  }

  private Outcome descend(double[] start, long updatesBefore, Observer observer) {
    double[] weights = start;
    long updates = updatesBefore;
    long localPasses = plan.localStart() == null ? 0 : plan.localStart().numPasses();
    long usual = localPasses + plan.settings().stop().maxIterations();
    long last = Math.max(updates, usual);
    int extra = (int) Math.max(0, plan.settings().stop().extraIterations() - (last - usual));
    double value = Double.NaN;
    List<LbfgsStage> stages = LbfgsStage.of(plan, updatesBefore);
    StopReason reason = null;
    for (int k = 0; reason == null; k++) {
      LbfgsStage stage = stages.get(k);
      int iterations = stage.iterations(last - updates, stages.size() - k);
      if (iterations == 0 && stage.isApproximate()) {
        continue;
      }
      workers.use(stage.model());
      Coordinates coordinates = preconditioner(stage.model(), weights);
      StopRule rule =
          stage
              .rule(plan.settings().stop(), iterations, isRestart)
              .withExtra(stage.extraIterations(extra, stages.size() - k));
      Minimum minimum = minimize(stage.model(), coordinates, weights, rule, updates, observer);
      weights = coordinates.weights(minimum.weights());
      value = minimum.value();
      updates += minimum.iterations();
      int beyond = Math.max(0, minimum.iterations() - iterations);
      last += beyond;
      extra -= beyond;
      if (minimum.ending() == Minimum.Ending.NOT_FINITE) {
        reason = StopReason.DIVERGED;
      } else if (!stage.continuesAfter(minimum)
          || updates >= last + extra
          || k == stages.size() - 1) {
        reason = stopped == null ? StopReason.COMPLETED : stopped;
      }
    }
    double[] found = weights;
    observer.see(updates, passes, () -> found, value, true);
    return new Outcome(reason, updates, found);
  }

  /** In each pass workers train by themselves, then their weights are averaged. */
  private double[] trainLocally(LocalStart local, double[] start, Observer observer) {
    observer.see(0, 0, () -> start, null, false);
    LocalSgd training = new LocalSgd(workers, local.batches(), local.stepsPerPass());
    double[] latest = start;
    while (stopped == null && passes < local.numPasses()) {
      latest = training.step(latest);
      passes++;
      stopped = observer.see(passes, passes, training::averaged, null, false);
    }
    return passes == 0 ? start : training.averaged();
  }

  /** Estimates the Hessian in a pass, if the plan affords that. */
  private Coordinates preconditioner(Model model, double[] weights) {
    if (plan.curvature() == null) {
      return plan.coordinates();
    }
    Curvature curvature = plan.curvature().with(model);
    double[] sum =
        pass(
            weights,
            curvature.length(),
            (total, w, worker, examples) ->
                examples.forEach(block -> curvature.add(block, w, total)));
    Coordinates newton = NewtonCoordinates.of(weights.length, curvature.matrix(sum));
    return newton == null ? plan.coordinates() : newton;
  }

  private Minimum minimize(
      Model model,
      Coordinates coordinates,
      double[] weights,
      StopRule rule,
      long before,
      Observer observer) {
    Evaluation smooth = coordinates.of((point, gradient) -> evaluate(model, point, gradient));
    double[] start = coordinates.coordinates(weights);
    SyncSettings settings = plan.settings();
    Watcher watcher =
        (iteration, point, value) -> {
          stopped =
              observer.see(
                  before + iteration, passes, () -> coordinates.weights(point), value, false);
          // The first pass only finds a gradient, so even the shortest run takes another.
          boolean goesOn = stopped == null && (passes < maxPasses || before + iteration == 0);
          if (goesOn && before + iteration > 0) {
            observer.offer(before + iteration, passes, () -> List.of(coordinates.weights(point)));
          }
          return goesOn;
        };
    boolean remembers = settings.algorithm() == SyncSettings.Algorithm.LBFGS;
    int memory = remembers ? Lbfgs.memoryFor(workers.numParameters(start)) : 0;
    return Lbfgs.of(objective, coordinates, memory)
        .minimize(smooth, start, rule, watcher, workers.slices());
  }

  /** The smooth part of F. */
  private double evaluate(Model model, double[] weights, double[] gradient) {
    int length = gradient.length;
    long numRows = plan.numRows();
    double[] sum =
        pass(
            weights,
            length + 1,
            (total, w, worker, examples) ->
                examples.forEach(
                    block ->
                        total[length] += model.addLossGradient(block, w, 1.0 / numRows, total)));
    System.arraycopy(sum, 0, gradient, 0, length);
    objective.addSmoothPenaltyGradient(weights, gradient);
    return sum[length] / numRows + objective.smoothPenalty(weights);
  }

  private double[] pass(double[] weights, int length, Workers.Part part) {
    return workers.sum(weights, Workers.Round.pass(length, passes++, part));
  }
}
