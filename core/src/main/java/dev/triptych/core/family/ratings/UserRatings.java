package dev.triptych.core.family.ratings;

import dev.triptych.core.metrics.LabelSums;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.MemoryPlan;
import dev.triptych.core.plan.ReplicaCosts;
import dev.triptych.core.plan.ReplicaCosts.TouchedFeatures;
import dev.triptych.core.plan.Replicas;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.plan.RowKind;
import dev.triptych.core.plan.Safeguards;
import org.jspecify.annotations.Nullable;

/**
 * The rules for {@link dev.triptych.core.data.RatingRows}, which hold the ratings of a user each.
 */
public record UserRatings(ItemFactors model) implements RowKind {
  /** Only a few percent of them reach a list, and each of their users scores all items. */
  private static final int MAX_RANKED_EVENTS = 20_000;

  @Override
  public boolean hasFeaturesAndLabels() {
    return false;
  }

  @Override
  public boolean hasExampleInEachValue() {
    return true;
  }

  @Override
  public String describe(DataSummary data) {
    return Choice.text(
        "%,d ratings, %,d users as rows, %,d items",
        data.numStored(), data.numRows(), data.numFeatures());
  }

  @Override
  public Safeguards safeguards(Request request, long numUsers, long numRatings) {
    return safeguards(request, numRatings, model.loss().isImplicit());
  }

  /** Held-out ratings take the other ratings of their users along, so they cost more. */
  static Safeguards safeguards(Request given, long numRatings, boolean isImplicit) {
    long numRanked = Math.min(numRatings / 10, MAX_RANKED_EVENTS);
    if (isImplicit
        && given.output().isScored()
        && given.limits().target() == null
        && given.validationRequest().validationFraction() == null
        && numRanked >= Safeguards.MIN_VALIDATION_ROWS) {
      return new Safeguards(given, new Choice<>(numRanked, "the modes are ranked by NDCG"), false);
    }
    return Safeguards.of(given, numRatings, 10 * numRatings, 1.0 / 500);
  }

  /** Every held-out rating counts, and the rows with their users' other ratings have no weight. */
  @Override
  public double numInformative(LabelSums heldOut) {
    return heldOut.weight();
  }

  @Override
  public @Nullable Replicas replicas(Request request, Layout.Input input, Resources resources) {
    return replicas(request, input.numRows(), input.numStored(), resources);
  }

  /**
   * Every rating adds to its user's normal equations, and implicit feedback needs a Gram matrix.
   */
  public @Nullable Replicas replicas(
      Request request, long numUsers, long numRatings, Resources resources) {
    int width = model.parametersPerFeature();
    boolean isImplicit = model.loss().isImplicit();
    boolean isSparse =
        !isImplicit && ReplicaCosts.isSparse(numUsers, numRatings, model.numFeatures());
    return Replicas.of(
        request,
        new ReplicaCosts(
            request.method().family(),
            numUsers,
            numRatings,
            model.numFeatures(),
            width,
            0,
            40 + width * (double) width / 2,
            ReplicaCosts.BARRIERS + (isImplicit ? model.numParameters() * (width / 4.0) : 0),
            resources,
            MemoryPlan.BYTES_PER_VALUE * numRatings,
            isSparse,
            false,
            isSparse ? TouchedFeatures.UNKNOWN : null));
  }
}
