package dev.triptych.experiment;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How often a comparison runs each mode.
 *
 * @param seeds runs per mode; null to repeat until the ranking is settled
 * @param budget time limit of the whole comparison, or null
 * @param hasControl whether runs with a straggler are paired with runs without one
 * @param isBestEffortOnly whether a race omits the runs with one optimizer in all modes
 * @param recommends false if only the training steps matter, as in sweeps and calibration
 */
public record Repetitions(
    @Nullable Integer seeds,
    @Nullable Duration budget,
    boolean hasControl,
    boolean isBestEffortOnly,
    boolean recommends) {}
