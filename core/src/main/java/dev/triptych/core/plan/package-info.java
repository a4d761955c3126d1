/**
 * Decides how a fit runs. Start at {@link dev.triptych.core.plan.Planner}. Every rule is a pure
 * function of a request, a summary of the data and the resources, and gives its reason. Costs are
 * counted rather than timed, so that a seed gives the same plan on every machine.
 */
@NullMarked
package dev.triptych.core.plan;

import org.jspecify.annotations.NullMarked;
