/**
 * Which plan did a checkpoint of an earlier release follow? Start at {@link
 * dev.triptych.ml.stored.LegacyPlans}. Only reads, and knows no trainer.
 */
@NullMarked
package dev.triptych.ml.stored;

import org.jspecify.annotations.NullMarked;
