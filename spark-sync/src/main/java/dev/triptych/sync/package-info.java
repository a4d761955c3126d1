/**
 * Synchronous training. An {@code Algorithm} (L-BFGS, SGD, local SGD or SVRG) requests sums from
 * its {@code Workers}, which are Spark jobs, long-running tasks or a simulation. Start at {@link
 * dev.triptych.sync.SyncTrainer}. Knows neither the parameter server nor gossip.
 */
@NullMarked
package dev.triptych.sync;

import org.jspecify.annotations.NullMarked;
