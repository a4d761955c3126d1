/**
 * What do the checkpoints of earlier releases mean to today's planner? Start at {@link
 * dev.triptych.ml.stored.LegacyCheckpoints}. Only reads.
 */
@NullMarked
package dev.triptych.ml.stored;

import org.jspecify.annotations.NullMarked;
