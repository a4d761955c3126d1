package dev.triptych.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How to train like one run, without its artificial delays.
 *
 * @param command a {@code train} command; absent if the data exists only in one Spark session
 * @param estimator constructor call in Python; absent if no estimator has this objective
 * @param commandLineOnly options of the run that estimators have no param for
 */
public record Recipe(
    @Nullable String command,
    @Nullable String estimator,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> commandLineOnly) {}
