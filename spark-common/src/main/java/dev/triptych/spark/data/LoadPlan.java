package dev.triptych.spark.data;

import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.Request;
import dev.triptych.spark.read.RowLimit;
import org.jspecify.annotations.Nullable;

/**
 * What a load is for.
 *
 * @param request lets the planner lay out the rows; null shuffles them to the workers of the {@link
 *     LoadOptions}, which suits every algorithm
 */
public record LoadPlan(
    @Nullable Request request, int numSlots, boolean hasStragglers, RowLimit limit) {
  /** Loads every row for the requested workers, in a form that suits every algorithm. */
  public static final LoadPlan COMPLETE = new LoadPlan(null, 0, false, RowLimit.NONE);

  Layout layout(PackedRows rows, int numFeatures, LoadOptions options) {
    boolean isIid = options.distribution().kind() == DataDistribution.Kind.IID;
    return request == null
        ? Layout.given(options.numWorkers(), false, "as loaded")
        : rows.layout(request, numFeatures, 1, hasStragglers || !isIid, numSlots);
  }
}
