/**
 * What to train and how to time it. Start with {@link dev.triptych.experiment.Experiment}, a
 * validated description, and {@link dev.triptych.experiment.ExperimentRunner}, which executes it.
 * This package declares the options of runs, but knows no command, terminal or output folder.
 */
@NullMarked
package dev.triptych.experiment;

import org.jspecify.annotations.NullMarked;
