package dev.triptych.core.plan;

/**
 * What a layout must allow for, besides the data, the resources and the settings.
 *
 * @param minWorkers that settings such as a graph or a straggler can refer to; 0 for any number
 * @param isShared whether the training steps of several modes are timed on the same machines
 * @param keepsUnusedFeatures whether features that never occur have weights
 */
public record LayoutNeeds(int minWorkers, boolean isShared, boolean keepsUnusedFeatures) {}
