/** Measures predictions on held-out rows, and the constant prediction that a model must beat. */
@NullMarked
package dev.triptych.core.metrics;

import org.jspecify.annotations.NullMarked;
