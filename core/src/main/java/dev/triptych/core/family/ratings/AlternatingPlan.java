package dev.triptych.core.family.ratings;

import static dev.triptych.core.plan.Choice.text;

import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Safeguards;
import dev.triptych.core.plan.ValidationRequest;
import dev.triptych.core.training.Decision;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A run of alternating least squares.
 *
 * @param candidates are all trained, and the one with the lowest validation error is the result
 * @param heldOut the training ratings that become validation ratings
 */
public record AlternatingPlan(
    List<Candidate> candidates, Choice<Long> heldOut, boolean isValidated, int maxIterations) {
  /** A model with this many factors beside any biases. */
  public record Candidate(RatingLoss loss, int rank) {}

  /**
   * Plans a model. If it has biases and its penalty is neither set nor searched for, validation
   * ratings choose between MLlib's default, which suits ratings with little noise, and the usual
   * one.
   *
   * @param saved null unless the run resumes a checkpoint
   */
  public static AlternatingPlan of(
      Request request,
      Candidate model,
      long numRatings,
      int maxIterations,
      @Nullable SavedRatings saved) {
    Safeguards safeguards = UserRatings.safeguards(request, numRatings, model.loss.isImplicit());
    ValidationRequest asked = request.validationRequest();
    Candidate planned = new Candidate(RatingsFamily.penalized(model.loss, safeguards), model.rank);
    boolean validatesByDefault =
        (saved != null && saved.isValidated() != null)
            ? saved.isValidated()
            : model.loss.hasBiases() && !asked.isPenaltySet();
    if (!validatesByDefault
        && !request.output().isScored()
        && asked.target() == null
        && !safeguards.heldOut().reason().equals(Choice.SET)) {
      return new AlternatingPlan(
          List.of(planned), new Choice<>(0L, "as in MLlib"), false, maxIterations);
    }
    boolean isValidated = asked.hasValidationRows() || safeguards.heldOut().value() > 0;
    List<Candidate> tried =
        isValidated && !planned.equals(model) ? List.of(model, planned) : List.of(planned);
    return new AlternatingPlan(tried, safeguards.heldOut(), isValidated, maxIterations);
  }

  /**
   * Adds a candidate with the given penalty, if the plan's own was found on a part of the ratings.
   * All of them can support a weaker one.
   */
  public AlternatingPlan alsoTrying(RatingLoss given, long numRatings) {
    Candidate own = planned();
    return isValidated
            && RatingPenalty.isSearched(own.loss)
            && numRatings > RatingSample.MAX_RATINGS
        ? new AlternatingPlan(
            List.of(new Candidate(given, own.rank), own), heldOut, true, maxIterations)
        : this;
  }

  private Candidate planned() {
    return candidates.get(candidates.size() - 1);
  }

  /**
   * Returns the plan that continues a checkpoint. Stored ones may have tried only one penalty, or
   * counted biases as two of the factors and tried MLlib's model first.
   *
   * @param given the loss before the plan chose its penalty
   */
  public AlternatingPlan resuming(
      @Nullable SavedRatings saved, RatingLoss given, RatingLoss mllib) {
    Candidate planned = planned();
    Candidate narrow = new Candidate(planned.loss, planned.rank - 2);
    return Stream.of(
            List.of(planned),
            List.of(new Candidate(given, planned.rank)),
            List.of(new Candidate(given, narrow.rank)),
            List.of(narrow),
            List.of(new Candidate(mllib, planned.rank), narrow))
        .filter(stored -> given.hasBiases() && saved != null && key(stored).equals(saved.losses()))
        .map(stored -> new AlternatingPlan(stored, heldOut, isValidated, maxIterations))
        .findFirst()
        .orElse(this);
  }

  /** Returns what a resumed run must share with its checkpoint. */
  public Map<String, String> fingerprint() {
    Map<String, String> words = new HashMap<>(RatingPenalty.words(planned().loss));
    words.put("held-out", String.valueOf(heldOut.value()));
    words.put("validated", String.valueOf(isValidated));
    words.put("rating-loss", key(candidates));
    return words;
  }

  private static String key(List<Candidate> candidates) {
    return candidates.stream()
        .map(
            each ->
                text(
                    "rank %d%s, %s",
                    each.rank,
                    each.loss.hasBiases() ? " with biases" : "",
                    RatingsFamily.key(each.loss)))
        .collect(Collectors.joining("; "));
  }

  /** Returns the plan as the lines that users read. */
  public List<Decision> decisions(
      long numRatings, int numUsers, int numItems, Choice<Integer> workers) {
    String validation =
        heldOut.value() > 0 ? text("about %,d held-out ratings", heldOut.value()) : "given ratings";
    Candidate first = candidates.get(0);
    List<Decision> lines =
        RatingsFamily.withRowSolver(
            first.loss,
            first.rank,
            RatingsPlan.line(RatingsPlan.ofSync()),
            new Decision(
                "Data",
                text("%,d ratings, %,d users, %,d items", numRatings, numUsers, numItems),
                ""),
            heldOut.line("Validation", isValidated ? validation : "none"),
            workers.line("Workers", text("%d", workers.value())),
            new Decision(
                "Main run",
                text(
                        "%d iterations%s",
                        maxIterations,
                        isValidated ? ", or until 3 bring no lower validation error" : "")
                    + (candidates.size() > 1 ? ", for each of two penalties" : "")
                    + (heldOut.value() > 0 ? "; then one on all ratings" : ""),
                "MLlib's params"));
    if (RatingPenalty.isSearched(planned().loss)) {
      lines.add(3, RatingsFamily.penaltyLine(planned().loss));
    }
    return lines;
  }
}
