/**
 * Measures a cluster's compute, software and network costs for the simulator's cost model. Start at
 * {@link dev.triptych.cli.measure.Measurement}. Internal API.
 */
@NullMarked
package dev.triptych.cli.measure;

import org.jspecify.annotations.NullMarked;
