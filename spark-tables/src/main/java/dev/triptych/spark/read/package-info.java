/**
 * Opens data files with Spark's readers, after detecting their format and dialect from a sample.
 * Start at {@link dev.triptych.spark.read.DataFiles}. This package does not know what the columns
 * mean.
 */
@NullMarked
package dev.triptych.spark.read;

import org.jspecify.annotations.NullMarked;
