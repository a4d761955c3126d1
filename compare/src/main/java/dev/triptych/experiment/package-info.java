/**
 * What to train and how to time it. Start with {@link dev.triptych.experiment.Experiment}, an
 * immutable description, and {@link dev.triptych.experiment.ExperimentRunner}, which executes it.
 * This package knows no command-line parser, terminal or output folder.
 */
@NullMarked
package dev.triptych.experiment;

import org.jspecify.annotations.NullMarked;
