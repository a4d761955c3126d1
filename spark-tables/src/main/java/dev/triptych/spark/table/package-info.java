/**
 * Decides what the columns of a table mean and encodes them with MLlib's transformers. {@link
 * dev.triptych.spark.table.TableEncoder} fits an {@link dev.triptych.spark.table.InputSchema},
 * which then serves training, testing and prediction alike. This package knows no workers or
 * trainers.
 */
@NullMarked
package dev.triptych.spark.table;

import org.jspecify.annotations.NullMarked;
