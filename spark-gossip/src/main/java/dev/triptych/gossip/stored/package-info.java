/**
 * What do the gossip checkpoints of earlier releases mean today? Start at {@link
 * dev.triptych.gossip.stored.LegacyProgress}. Only reads, and knows neither sockets nor Spark.
 */
@NullMarked
package dev.triptych.gossip.stored;

import org.jspecify.annotations.NullMarked;
