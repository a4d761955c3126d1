/**
 * What do the checkpoints of earlier releases mean today? Start at {@link
 * dev.triptych.spark.checkpoint.stored.LegacyFingerprint}. Only reads, and knows no trainer.
 */
@NullMarked
package dev.triptych.spark.checkpoint.stored;

import org.jspecify.annotations.NullMarked;
