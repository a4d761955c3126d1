/** RDD building blocks that know nothing about training: grouping, placement and sharing. */
@NullMarked
package dev.triptych.spark.rdd;

import org.jspecify.annotations.NullMarked;
