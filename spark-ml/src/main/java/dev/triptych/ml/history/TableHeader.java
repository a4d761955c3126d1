package dev.triptych.ml.history;

import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.incremental.BatchIds;
import dev.triptych.spark.ids.EntryTable;
import java.util.List;

/**
 * Describes the table in which a learner on IDs keeps its entries.
 *
 * @param name of its subfolder
 * @param columns those of IDs, followed by that of the numeric features, if any
 * @param scaling of the numeric features, which the first batch has fixed
 * @param headCounts the rows that each numeric feature and shared entry has had
 * @param numBatches that have been learned and not undone
 * @param expireAfter the batches after which an unseen ID is dropped; 0 for never
 */
@SuppressWarnings("ArrayRecordComponent")
public record TableHeader(
    String name,
    EntryTable.Size size,
    List<String> columns,
    FeatureScaling scaling,
    BatchIds.Vocabulary vocabulary,
    long[] headCounts,
    long numBatches,
    int expireAfter) {}
