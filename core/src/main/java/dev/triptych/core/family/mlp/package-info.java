/** Multilayer perceptrons: the model, its buffers, and its rules for the planner. */
@NullMarked
package dev.triptych.core.family.mlp;

import org.jspecify.annotations.NullMarked;
