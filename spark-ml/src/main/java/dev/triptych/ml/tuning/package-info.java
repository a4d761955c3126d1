/**
 * Parameter search. The validators make MLlib's folds, and {@link dev.triptych.ml.tuning.Search}
 * evaluates the grid on each: {@code SharedStage} fits the feature stages, {@code CandidateGroup}
 * the last estimator, and {@code ModelBatch} scores the models.
 */
@NullMarked
package dev.triptych.ml.tuning;

import org.jspecify.annotations.NullMarked;
