package dev.triptych.ml.history;

import org.jspecify.annotations.Nullable;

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
