/**
 * What do the shard states of earlier releases mean today? Start at {@link
 * dev.triptych.async.stored.LegacyShardReader}. Only reads, and knows neither sockets nor Spark.
 */
@NullMarked
package dev.triptych.async.stored;

import org.jspecify.annotations.NullMarked;
