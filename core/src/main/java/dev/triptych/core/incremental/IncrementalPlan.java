package dev.triptych.core.incremental;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.ratings.RatingsPlan;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.model.Standardizable;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.ValidationRequest;
import dev.triptych.core.training.Decision;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The decisions of incremental training. Each batch is then planned like any fit, with a prior that
 * stands for the earlier ones.
 */
public final class IncrementalPlan {
  /** Keeps an intercept finite while only one class has occurred. */
  public static final double INTERCEPT_PRECISION = 0.01;

  /** Initial factors of ratings, in units of their deviation. Smaller ones need more epochs. */
  public static final double RATING_FACTOR_SCALE = 0.1;

  /** The full Hessian costs up to the square of this number for each row. */
  private static final int MAX_COUPLED_WEIGHTS = 256;

  private static final int MIN_ROWS_FOR_FREQUENCIES = 30;
  private static final double MIN_PRECISION = 0.01;
  private static final double MAX_PRECISION = 1000;
  private static final double PSEUDO_WEIGHTS = 1;
  private static final int PSEUDO_ROWS = 10;

  private IncrementalPlan() {}

  /** Returns true if the state has the full Hessian, not only its diagonal. */
  public static boolean isCoupled(Model model, int numFeatures) {
    long numWeights = (long) numFeatures * model.parametersPerFeature();
    return numFeatures > 0 && numWeights <= MAX_COUPLED_WEIGHTS;
  }

  /** Returns the columns of the first batch that are centered from then on: common and numeric. */
  public static int[] centered(Model model, FeatureStatistics columns, int numFeatures) {
    boolean absorbsMeans =
        model instanceof Standardizable known && known.mayShift(new Regularizer(0, 0));
    boolean showsFrequencies =
        columns.numRows() >= MIN_ROWS_FOR_FREQUENCIES || isCoupled(model, numFeatures);
    return IntStream.range(0, absorbsMeans && showsFrequencies ? columns.numFeatures() : 0)
        .filter(j -> 2 * columns.numNonZeros(j) > columns.numRows())
        .filter(j -> !(columns.isIndicator(j) && columns.max(j) == 1))
        .toArray();
  }

  /**
   * Returns the precision of the Gaussian prior on linear weights before any batch has estimated
   * it. Scores then have a prior standard deviation of at most 2.
   */
  public static double firstPrecision(FeatureStatistics columns) {
    return Math.max(1, (double) columns.numStored() / (double) columns.numRows() / 4);
  }

  /**
   * Returns the precision of the prior on factors. It takes the place of early stopping, which
   * would keep held-out rows from the model for good. The sum of a row's interactions then has a
   * prior standard deviation of at most 2.
   */
  public static double factorPrecision(Model model, FeatureStatistics columns) {
    int numFactors = ModelFamily.of(model).numFactors();
    return Math.max(
        4, (double) columns.numStored() / (double) columns.numRows() * Math.sqrt(numFactors / 8.0));
  }

  /**
   * Estimates the prior's precision by MacKay's evidence update (Bayesian interpolation, 1992).
   * Pseudo-observations keep the estimate near 1 while few weights are determined.
   *
   * @param determined the sum over the weights of the data's share in their curvature
   * @param squares the sum of their squares
   * @param noise the variance of a label around its prediction; 1 unless the loss is squared
   * @param numRows from which the noise was estimated
   */
  public static double precision(double determined, double squares, double noise, long numRows) {
    double estimate = (determined + PSEUDO_WEIGHTS) / (squares + PSEUDO_WEIGHTS);
    return (Math.min(1, noise) * (double) numRows + PSEUDO_ROWS)
        / (double) (numRows + PSEUDO_ROWS)
        * Math.max(MIN_PRECISION, Math.min(MAX_PRECISION, estimate));
  }

  /** Returns the weight decay of a factorization without {@code regParam}, as in a single fit. */
  public static WeightDecay weightDecay(
      Model model, int numFeatures, double valuesPerRow, double labelDeviation) {
    if (numFeatures == 0) {
      return new WeightDecay(RatingsPlan.DECAY * labelDeviation, 0);
    }
    return model instanceof FactorizationMachine machine
            && valuesPerRow <= CostModel.MAX_SPARSE_DENSITY * numFeatures
        ? machine.usualDecay(labelDeviation)
        : WeightDecay.NONE;
  }

  /**
   * Returns true if a batch estimates the {@link Drift} of its linear weights. With a given penalty
   * or the full Hessian, the model is meant to equal a fit of all batches.
   */
  public static boolean followsDrift(Model model, int numFeatures, boolean estimatesPrior) {
    boolean hasLinearWeights =
        ModelFamily.of(model).has(ModelFamily.Trait.LINEAR)
            || (numFeatures > 0 && ModelFamily.of(model).linearPart() != null);
    return estimatesPrior && hasLinearWeights && !isCoupled(model, numFeatures);
  }

  /** Returns the request for a batch, which holds out no rows and has its penalty already. */
  public static ValidationRequest ofBatch(ValidationRequest asked) {
    return new ValidationRequest(
        asked.canOverfit(),
        false,
        0.0,
        null,
        true,
        asked.isAlgorithmSet(),
        asked.maxPasses(),
        null);
  }

  /**
   * Describes the training of a batch.
   *
   * @param precision of the estimated prior; 0 if the params give the penalty
   * @param halfLife in batches
   * @param drift null unless it was estimated
   */
  public static List<Decision> decisions(
      List<Decision> ofFit,
      List<Decision> ofReplay,
      Objective objective,
      int numCentered,
      double precision,
      double factorPrecision,
      double halfLife,
      @Nullable Drift drift) {
    boolean isCoupled = Objects.requireNonNull(objective.prior()).coupling() != null;
    List<Decision> lines = new ArrayList<>(ofFit);
    lines.removeIf(line -> Set.of("Validation", "Features", "Penalty").contains(line.topic()));
    lines.add(
        new Decision(
            "Features",
            Choice.text("scaled by all batches so far, %d centered", numCentered),
            "the first batch shows which are common and numeric"));
    lines.add(
        new Decision(
            "Memory",
            (isCoupled ? "the full" : "the diagonal of the") + " Hessian of earlier batches",
            Choice.text(
                "%s %d weights",
                isCoupled ? "at most" : "the model can exceed", MAX_COUPLED_WEIGHTS)));
    lines.addAll(ofReplay);
    lines.add(
        Double.isFinite(halfLife)
            ? new Decision(
                "Fading", "half-life of " + Choice.number(halfLife) + " batches", Choice.SET)
            : new Decision("Fading", "none", "no half-life is set"));
    if (drift != null) {
      lines.add(drift.decision());
    }
    lines.add(
        precision == 0
            ? new Decision("Penalty", "as in a fit of all batches", "MLlib's params")
            : new Decision(
                "Penalty",
                "Gaussian prior of precision " + Choice.number(precision),
                "estimated, because an unpenalized batch would overfit"));
    if (objective.model() instanceof FactorizationMachine machine) {
      lines.add(
          new Decision(
              "Factors",
              Choice.text(
                  "Gaussian prior of precision %s, weight decay %s",
                  Choice.number(factorPrecision), Choice.number(machine.weightDecay().ofFactors())),
              "no rows are held out for early stopping"));
    }
    return lines;
  }

  /** Refuses a batch whose prior, of three vectors, exceeds the 2 GB of a serialized value. */
  public static void checkBatch(int numWeights) {
    int most = Integer.MAX_VALUE / (3 * Double.BYTES + 1);
    require(
        numWeights <= most,
        "batch: expected features with at most %,d weights, got %,d; split it into smaller batches",
        most,
        numWeights);
  }
}
