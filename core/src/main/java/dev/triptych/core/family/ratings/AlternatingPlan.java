package dev.triptych.core.family.ratings;

import static dev.triptych.core.plan.Choice.text;

import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Generalization;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Safeguards;
import dev.triptych.core.training.Decision;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A run of alternating least squares.
 *
 * @param candidates are all trained, and the one with the lowest validation error is the result
 * @param heldOut the training ratings that become validation ratings
 */
public record AlternatingPlan(
    Choice<List<Candidate>> candidates,
    Choice<Long> heldOut,
    boolean isValidated,
    int maxIterations) {
  /** Biases take two of the model's factors. */
  private static final int MIN_RANK_WITH_BIASES = 4;

  /** A model with this many factors beside any biases. */
  public record Candidate(RatingLoss loss, int rank) {}

  /**
   * Plans MLlib's objective and, unless the penalty is set, a model of the same size with biases.
   *
   * @param biased the loss of that one, whose penalty is still to be chosen
   */
  public static AlternatingPlan of(
      Request request,
      Candidate mllib,
      RatingLoss biased,
      long numRatings,
      int numItems,
      int maxIterations) {
    Safeguards safeguards =
        UserRatings.safeguards(
            request, numRatings, (long) numItems * mllib.rank, mllib.loss.isImplicit());
    Generalization asked = request.generalization();
    boolean isValidated = asked.hasValidationRows() || safeguards.heldOut().value() > 0;
    if (isValidated
        && safeguards.isActive()
        && !asked.isPenaltySet()
        && !mllib.loss.isNonnegative()
        && mllib.rank >= MIN_RANK_WITH_BIASES) {
      List<Candidate> both =
          List.of(
              mllib, new Candidate(RatingsFamily.penalized(biased, safeguards), mllib.rank - 2));
      return new AlternatingPlan(
          new Choice<>(both, "regParam is not set"), safeguards.heldOut(), true, maxIterations);
    }
    if (request.has(Request.Option.MLLIB_PARAMS)
        && !safeguards.heldOut().reason().equals(Choice.SET)) {
      return new AlternatingPlan(
          new Choice<>(List.of(mllib), "MLlib's params"),
          new Choice<>(0L, "as in MLlib"),
          false,
          maxIterations);
    }
    // Without validation, a comparison ranks by the objective, which all modes must share.
    boolean hasBiases =
        !mllib.loss.isImplicit()
            && !mllib.loss.isNonnegative()
            && (request.isTimed() ? !isValidated : !request.has(Request.Option.MLLIB_PARAMS));
    Choice<List<Candidate>> only =
        hasBiases
            ? new Choice<>(
                List.of(new Candidate(RatingsFamily.penalized(biased, safeguards), mllib.rank)),
                "as in the other modes")
            : new Choice<>(List.of(mllib), "MLlib's params");
    return new AlternatingPlan(only, safeguards.heldOut(), isValidated, maxIterations);
  }

  /** Returns the plan for an initial model's form alone, with the penalty planned for that form. */
  public AlternatingPlan continuing(Candidate initial) {
    RatingLoss loss =
        candidates.value().stream()
            .map(Candidate::loss)
            .filter(planned -> planned.hasBiases() == initial.loss.hasBiases())
            .findFirst()
            .orElse(initial.loss);
    List<Candidate> only = List.of(new Candidate(loss, initial.rank));
    return new AlternatingPlan(
        new Choice<>(only, "as the initial model"), heldOut, isValidated, maxIterations);
  }

  /** Returns what a resumed run must share with its checkpoint. */
  public Map<String, String> fingerprint() {
    return Map.of(
        "held-out",
        String.valueOf(heldOut.value()),
        "validated",
        String.valueOf(isValidated),
        "rating-loss",
        candidates.value().stream()
            .map(
                each ->
                    text(
                        "rank %d%s, %s",
                        each.rank,
                        each.loss.hasBiases() ? " with biases" : "",
                        RatingsFamily.key(each.loss)))
            .collect(Collectors.joining("; ")));
  }

  /** Returns the plan as the lines that users read. */
  public List<Decision> decisions(
      long numRatings, int numUsers, int numItems, Choice<Integer> workers) {
    String validation =
        heldOut.value() > 0 ? text("about %,d held-out ratings", heldOut.value()) : "given ratings";
    Candidate first = candidates.value().get(0);
    return RatingsFamily.withRowSolver(
        first.loss,
        first.rank,
        RatingsPlan.line(RatingsPlan.ofSync()),
        new Decision(
            "Data", text("%,d ratings, %,d users, %,d items", numRatings, numUsers, numItems), ""),
        heldOut.line("Validation", isValidated ? validation : "none"),
        workers.line("Workers", text("%d", workers.value())),
        candidates.line(
            "Model",
            candidates.value().size() == 1
                ? candidates.value().get(0).loss.hasBiases() ? "with biases" : "MLlib's"
                : "MLlib's, or one with biases in its last two factors if that has a lower validation error"),
        new Decision(
            "Main run",
            text(
                    "%d iterations%s",
                    maxIterations,
                    isValidated ? ", or until 3 bring no lower validation error" : "")
                + (heldOut.value() > 0 ? "; then one on all ratings" : ""),
            "MLlib's params"));
  }
}
