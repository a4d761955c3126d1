package dev.triptych.ml.history;

import dev.triptych.core.incremental.Totals;
import dev.triptych.core.training.Decision;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The header of one file in a learner's folder.
 *
 * @param number the batches learned so far
 * @param snapshot the number of the latest version that has all features; the later ones have only
 *     those of their batch
 * @param estimator its class
 * @param params those that were set, as MLlib's JSON
 * @param model what must stay the same in all versions
 * @param lossName such as {@code log loss}
 * @param halfLife in batches; null without fading
 * @param keptRows the most rows to keep; null leaves it to the planner
 * @param plan of the latest batch
 * @param history of a snapshot; any other version has only its own batch
 * @param writer identifies the object that wrote it; null in format 1
 */
public record Version(
    int format,
    long number,
    long snapshot,
    String estimator,
    Map<String, String> params,
    String model,
    int numClasses,
    String lossName,
    @Nullable Double halfLife,
    @Nullable Integer keptRows,
    Totals totals,
    List<Decision> plan,
    List<LearnedBatch> history,
    @Nullable String writer) {
  public static final int FORMAT = 2;

  Version with(long otherSnapshot, List<LearnedBatch> batches, String by) {
    return new Version(
        format,
        number,
        otherSnapshot,
        estimator,
        params,
        model,
        numClasses,
        lossName,
        halfLife,
        keptRows,
        totals,
        plan,
        batches,
        by);
  }

  /**
   * One line of a learner's history.
   *
   * @param loss before the batch was learned; null for the first one
   * @param seconds from reading the batch until it was ready to be saved
   * @param checksum tells a replay from another batch with the same ID
   * @param query the ID of the streaming query that sent it, or null
   */
  public record LearnedBatch(
      long id,
      long rows,
      int newFeatures,
      @Nullable Double loss,
      double seconds,
      String checksum,
      @Nullable String query) {}
}
