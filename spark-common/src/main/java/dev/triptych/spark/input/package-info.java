/**
 * Parses input records into blocks and numbers their rows, so that a recomputed partition yields
 * the same rows or fails. Start at {@link dev.triptych.spark.data.Input}. Caching the blocks and
 * assigning them to workers is left to {@code dev.triptych.spark.data}. Internal API.
 */
@NullMarked
package dev.triptych.spark.input;

import org.jspecify.annotations.NullMarked;
