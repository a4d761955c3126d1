/**
 * Runs work stealing on Spark: the scheduler in the driver, and transfers between executors.
 * Internal.
 */
@NullMarked
package dev.triptych.spark.stealing;

import org.jspecify.annotations.NullMarked;
