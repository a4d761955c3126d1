/** Factorization machines: the model and its rules for the planner. */
@NullMarked
package dev.triptych.core.family.fm;

import org.jspecify.annotations.NullMarked;
