/**
 * Linear and softmax models: their rules for the planner, the choice of their penalty, and the sums
 * and plans of their direct solvers. {@link dev.triptych.core.model.LinearModel} itself is part of
 * the API.
 */
@NullMarked
package dev.triptych.core.family.linear;

import org.jspecify.annotations.NullMarked;
