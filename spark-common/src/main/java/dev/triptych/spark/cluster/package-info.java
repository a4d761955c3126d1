/**
 * The cluster's task slots and links, and jobs that run on it with a timeout. Start at {@link
 * dev.triptych.spark.cluster.TaskSlots} and {@link dev.triptych.spark.cluster.WatchedJob}.
 */
@NullMarked
package dev.triptych.spark.cluster;

import org.jspecify.annotations.NullMarked;
