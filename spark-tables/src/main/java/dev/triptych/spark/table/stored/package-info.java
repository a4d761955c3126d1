/**
 * What do the pipelines of earlier releases expect? Start at {@link
 * dev.triptych.spark.table.stored.EarlierCategories}. Knows no table or schema.
 */
@NullMarked
package dev.triptych.spark.table.stored;

import org.jspecify.annotations.NullMarked;
