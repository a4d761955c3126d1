package dev.triptych.core.metrics;

/**
 * How good some weights are on the validation rows.
 *
 * @param loss the mean of the training loss, without penalties
 * @param metric the {@linkplain Metric#usualFor usual one}; an AUC is NaN if a class is absent
 */
public record Validation(double loss, double metric) {}
