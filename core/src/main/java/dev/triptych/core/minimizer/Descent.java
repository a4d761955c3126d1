package dev.triptych.core.minimizer;

import dev.triptych.core.minimizer.Lbfgs.Evaluation;
import dev.triptych.core.minimizer.Lbfgs.Minimum;
import dev.triptych.core.minimizer.Lbfgs.Minimum.Ending;
import dev.triptych.core.minimizer.Lbfgs.Watcher;
import dev.triptych.core.training.DivergenceRule;
import java.util.function.DoubleSupplier;

/**
 * What all methods have in common: look at F, choose a direction by what was seen on the way,
 * search along it for a lower value, until a rule or a watcher ends it. For one minimization and
 * one thread.
 *
 * <p>The vectors may be one worker's slices. Every decision rests on sums over all slices, so the
 * workers stay in step.
 */
abstract class Descent {
  final Reduction slices;
  private final Evaluation evaluation;
  private final Pairs pairs;
  private final double[] direction;
  private Iterate here;
  private Iterate next;
  private int evaluations;
  private double norm;

  /** A point, with F and its gradient there. */
  static final class Iterate {
    final double[] weights;
    final double[] gradient;
    double value;

    Iterate(double[] weights) {
      this.weights = weights;
      this.gradient = new double[weights.length];
    }
  }

  /**
   * @param start not changed
   * @param memory pairs that are remembered, m ≥ 0
   */
  Descent(Evaluation evaluation, double[] start, int memory, Reduction slices) {
    this.slices = slices;
    this.evaluation = evaluation;
    this.pairs = new Pairs(memory, slices);
    this.direction = new double[start.length];
    this.here = new Iterate(start.clone());
    this.next = new Iterate(new double[start.length]);
  }

  /** The gradient, or what stands for it where F has kinks. */
  abstract double[] slopes(Iterate here);

  /**
   * Looks for a lower value.
   *
   * @param direction may be changed
   * @param isSteepest whether it is that of steepest descent, of unknown length
   * @param next is there afterwards
   * @return false if there is none
   */
  abstract boolean search(
      Iterate here, double[] slopes, double[] direction, boolean isSteepest, Iterate next);

  /** Returns the step along steepest descent whose length is {@link StopRule#unit}. */
  final double unitStep() {
    return StopRule.unit(here.value) / norm;
  }

  /** Evaluates a point, and returns the sum of a number that each slice derives from it. */
  final double evaluate(Iterate point, DoubleSupplier term) {
    double[] sums = {evaluation.at(point.weights, point.gradient), term.getAsDouble()};
    slices.sum(sums);
    point.value = sums[0];
    evaluations++;
    return sums[1];
  }

  final Minimum minimize(StopRule rule, Watcher watcher) {
    double numNotFinite = evaluate(here, () -> DivergenceRule.isFinite(here.gradient) ? 0 : 1);
    Ending ending = Double.isFinite(here.value) && numNotFinite == 0 ? null : Ending.NOT_FINITE;
    StopRule.History history = new StopRule.History(rule);
    int iteration = 0;
    while (ending == null) {
      if (!watcher.goOn(iteration, here.weights, here.value)) {
        ending = Ending.STOPPED;
        break;
      }
      double[] slopes = slopes(here);
      norm = Math.sqrt(slices.total(Pairs.dot(slopes, slopes)));
      ending = history.ending(iteration, here.value, norm);
      if (ending == null && !step(slopes)) {
        ending = Ending.NO_LOWER_VALUE;
      }
      if (ending == null) {
        iteration++;
      }
    }
    return new Minimum(here.weights, here.value, iteration, evaluations, ending);
  }

  /** If the remembered pairs mislead, steepest descent gets a chance. */
  private boolean step(double[] slopes) {
    boolean isFound = false;
    boolean isSteepest = false;
    while (!isFound && !isSteepest) {
      isSteepest = pairs.isEmpty();
      pairs.direction(slopes, direction);
      isFound = search(here, slopes, direction, isSteepest, next);
      if (!isFound) {
        pairs.clear();
      }
    }
    if (isFound) {
      pairs.add(here, next);
      Iterate before = here;
      here = next;
      next = before;
    }
    return isFound;
  }
}
