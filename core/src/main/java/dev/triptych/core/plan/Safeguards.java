package dev.triptych.core.plan;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.Decision;

/**
 * What keeps a model from overfitting. A model with many weights predicts badly at the minimum of
 * its training loss, so it is trained on mini-batches, with {@link FlexibleSteps}, until its loss
 * on held-out rows stops falling.
 *
 * @param request with the algorithm that runs
 * @param heldOut the training rows that become validation rows; no reason if nobody expects any
 * @param isActive whether the model is flexible and has enough rows for all this
 * @param numLimited the features with {@link dev.triptych.core.conditioning.Outliers}
 */
public record Safeguards(
    Request request, Choice<Long> heldOut, boolean isActive, Split split, int numLimited) {

  /** How the held-out rows are drawn. */
  public enum Split {
    RANDOM,
    /** They follow the sizes of the classes. */
    STRATIFIED,
    /** Copies of a row stay together; see {@link dev.triptych.core.data.EqualRows}. */
    GROUPED
  }

  /** Fewer rows leave too few to validate, and are fitted as they are. */
  private static final int MIN_ROWS = 20;

  public static final int MIN_VALIDATION_ROWS = 100;

  /** Creates safeguards whose held-out rows ignore the labels. */
  public Safeguards(Request request, Choice<Long> heldOut, boolean isActive) {
    this(request, heldOut, isActive, Split.RANDOM, 0);
  }

  /** Plans for feature vectors. */
  static Safeguards of(Request given, long numRows, long numStored) {
    return of(given, numRows, numStored, 1.0 / 50);
  }

  /** Plans for rows of which, beyond the first thousands, this share is held out. */
  public static Safeguards of(
      Request given, long numRows, long numStored, double shareOfLargeData) {
    ValidationRequest asked =
        given.limits().target() == null
            ? given.validationRequest()
            : given
                .validationRequest()
                .withoutSafeguards(); // A target refers to the given objective.
    boolean isActive =
        asked.canOverfit()
            && !Integer.valueOf(0).equals(asked.maxPasses())
            && numRows >= MIN_ROWS
            && asked.rules() != ValidationRequest.Rules.STORED_WITHOUT_SAFEGUARDS;
    Method method =
        isActive && given.method().isLbfgs() && !asked.isAlgorithmSet()
            ? new Method(Method.Family.SGD, "sync, sgd", false, 1)
            : given.method();
    Request request = given.with(method, asked);
    if (method.isLbfgs() && given.limits().countsIterations()) {
      request = request.withoutSteps();
    }
    return new Safeguards(
        request, heldOut(request, isActive, numRows, numStored, shareOfLargeData), isActive);
  }

  public static Choice<Long> heldOut(
      Request request, boolean isActive, long numRows, long numStored, double shareOfLargeData) {
    ValidationRequest asked = request.validationRequest();
    Double fraction = asked.validationFraction();

    if (asked.hasValidationRows()) {
      return new Choice<>(0L, Choice.SET);
    } else if (fraction != null) {
      long count = Math.round(fraction * (double) numRows);
      require(
          fraction == 0 || (count > 0 && count < numRows),
          "%s %s: expected rows on both sides of the split, but %d of %d would be held out",
          Setting.VALIDATION,
          fraction,
          count,
          numRows);
      return new Choice<>(count, Choice.SET);
    } else if (asked.target() == null && !asked.canOverfit()) {
      return new Choice<>(0L, "");
    } else if (asked.target() == null && (!isActive || hasFixedEpochs(request))) {
      return new Choice<>(0L, isActive ? "epochs are set" : "too few rows");
    }
    long useful = Math.min(numRows / 10, 2000 + (long) (shareOfLargeData * (double) numRows));
    long onDriver = maxOnDriver(numRows, numStored);
    return new Choice<>(
        Math.min(numRows / 5, Math.max(MIN_VALIDATION_ROWS, Math.min(useful, onDriver))),
        asked.target() == null ? "this model can overfit" : "the target refers to them");
  }

  private static boolean hasFixedEpochs(Request request) {
    return request.limits().epochs() != null && !request.output().isScored();
  }

  private static long maxOnDriver(long numRows, long numStored) {
    return (long) (ValidationPlan.MAX_DEFAULT_VALUES * (double) numRows / (double) numStored);
  }

  /**
   * Stratifies the held-out rows. If most rows have one class, the default holds out up to a fifth
   * to get enough of the others.
   *
   * @param minoritySize of all rows; see {@link dev.triptych.core.metrics.LabelSums#minoritySize}
   */
  public Safeguards stratified(double minoritySize, long numRows, long numStored) {
    double share = minoritySize / (double) numRows;
    // Beyond a tenth, training misses the rows more than a larger sample helps.
    double useful =
        Math.max(
            Math.min((double) numRows / 10, ValidationPlan.AMPLE_MINORITY / share),
            Math.min((double) numRows / 5, ValidationPlan.MIN_MINORITY / share));
    long wanted = Math.min((long) useful, maxOnDriver(numRows, numStored));
    return with(
        wanted > heldOut.value() && request.validationRequest().validationFraction() == null
            ? new Choice<>(
                wanted, heldOut.reason() + ", and few rows differ from the most common label")
            : heldOut,
        Split.STRATIFIED);
  }

  /** Returns the same safeguards with other held-out rows. */
  public Safeguards with(Choice<Long> rows, Split other) {
    return new Safeguards(request, rows, isActive, other, numLimited);
  }

  /** Returns the plan's line about so many features with outliers. */
  public static Decision outlierLine(int numFeatures) {
    return new Decision(
        "Outliers",
        Choice.text("limited in %,d %s", numFeatures, numFeatures == 1 ? "feature" : "features"),
        "a few values would decide the scale");
  }

  /** Notes that so many features have outliers. */
  public Safeguards limiting(int numFeatures) {
    return new Safeguards(request, heldOut, isActive, split, numFeatures);
  }

  /** Returns true if the model or the user calls for validation, even if no row is held out. */
  public boolean considersValidation() {
    return !heldOut.reason().isEmpty();
  }

  /** Returns true if the planner chose the algorithm of sync mode. */
  boolean replacesLbfgs() {
    return isActive
        && request.method().family() == Method.Family.SGD
        && !request.validationRequest().isAlgorithmSet();
  }

  /** Returns true if the planner chooses {@link FlexibleSteps}. */
  public boolean smoothsSteps() {
    Method.Family family = request.method().family();
    return isActive
        && request.steps().optimizer() == null
        && (family.usesServers() || family.isAdaptiveGossip() || family == Method.Family.SGD);
  }

  /**
   * Returns the objective to minimize, with the penalty that its family chooses.
   *
   * @param data with a profile
   */
  public Objective objective(Objective given, DataSummary data) {
    return ModelFamily.of(given.model()).penalized(given, this, data);
  }
}
