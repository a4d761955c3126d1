package dev.triptych.spark.data;

import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.Request;
import dev.triptych.spark.read.RowLimit;
import org.jspecify.annotations.Nullable;

/**
 * What a load is for.
 *
 * @param request lets the planner lay out the rows; null shuffles them to the workers of the {@link
 *     LoadOptions}, which suits every algorithm
 * @param cache keeps the rows as they were read, unless it is null
 * @param drawsSample whether the result has a {@link LoadedInput#sample}
 */
public record LoadPlan(
    @Nullable Request request,
    int weightsPerFeature,
    int numSlots,
    boolean hasStragglers,
    RowLimit limit,
    @Nullable CachedInput cache,
    boolean drawsSample) {
  /** Loads every row for the requested workers, in a form that suits every algorithm. */
  public static final LoadPlan COMPLETE =
      new LoadPlan(null, 1, 0, false, RowLimit.NONE, null, false);

  Layout layout(PackedRows rows, int numFeatures, LoadOptions options) {
    boolean isIid = options.distribution().kind() == DataDistribution.Kind.IID;
    return request == null
        ? Layout.given(options.numWorkers(), false, "as loaded")
        : rows.layout(request, numFeatures, weightsPerFeature, hasStragglers || !isIid, numSlots);
  }

  /** Returns the statistics that the planner will ask for. */
  public DataSummary.Statistics statistics(int numFeatures) {
    return request == null
        ? DataSummary.Statistics.NONE
        : request.statistics((long) numFeatures * weightsPerFeature);
  }
}
