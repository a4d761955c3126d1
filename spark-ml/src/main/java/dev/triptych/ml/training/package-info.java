/**
 * Conditioning, tuning, mode dispatch and convergence checks, shared by the estimators and the
 * command line. Start at {@link dev.triptych.ml.training.TrainingSession}. Not a public API.
 */
@NullMarked
package dev.triptych.ml.training;

import org.jspecify.annotations.NullMarked;
