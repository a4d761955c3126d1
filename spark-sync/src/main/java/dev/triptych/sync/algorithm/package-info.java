/**
 * The synchronous algorithms: L-BFGS, SGD, local SGD and SVRG. Each requests sums from {@link
 * dev.triptych.sync.Workers}, which the parent package implements with Spark jobs, long-running
 * tasks or the simulator. {@link dev.triptych.sync.TrainingPlan} selects the algorithm. Internal
 * API.
 */
@NullMarked
package dev.triptych.sync.algorithm;

import org.jspecify.annotations.NullMarked;
