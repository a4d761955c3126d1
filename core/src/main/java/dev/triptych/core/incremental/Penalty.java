package dev.triptych.core.incremental;

import dev.triptych.core.model.Regularizer;
import dev.triptych.core.model.WeightDecay;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What an estimator's params say about the penalty.
 *
 * @param regularizer on the mean loss of all batches, given their labels
 * @param isStandardized whether it refers to the weights of standardized features
 * @param weightDecay of a factorization, given the labels; null leaves it to the planner
 */
public record Penalty(
    Function<LabelMoments, Regularizer> regularizer,
    boolean isStandardized,
    @Nullable Function<LabelMoments, WeightDecay> weightDecay) {}
