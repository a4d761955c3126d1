package dev.triptych.ml.history;

import dev.triptych.core.incremental.Totals;
import dev.triptych.core.training.Decision;
import java.util.List;
import java.util.Map;
import org.apache.commons.collections4.ListUtils;
import org.jspecify.annotations.Nullable;

/**
 * The header of one file in a learner's folder.
 *
 * @param number of the file, from 1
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
 * @param undone the batches of streaming queries that a rollback has removed, until they are
 *     learned again or given up; absent before format 3
 * @param table null unless the learner is on IDs; the versions then have only its head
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
    @Nullable String writer,
    List<LearnedBatch> undone,
    @Nullable TableHeader table) {
  public static final int FORMAT = 3;

  public Version {
    undone = ListUtils.emptyIfNull(undone);
  }

  Version with(long otherSnapshot, List<LearnedBatch> batches, String by) {
    return with(number, otherSnapshot, batches, by, undone);
  }

  Version with(
      long otherNumber,
      long otherSnapshot,
      List<LearnedBatch> batches,
      String by,
      List<LearnedBatch> missing) {
    return new Version(
        FORMAT,
        otherNumber,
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
        by,
        missing,
        table);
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
