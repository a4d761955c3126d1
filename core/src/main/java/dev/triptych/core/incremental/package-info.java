/**
 * Learns from one batch after another by the online Laplace approximation: the loss of all earlier
 * rows is replaced by a quadratic around the current weights (Chapelle, Manavoglu, Rosales, Simple
 * and scalable response prediction for display advertising, 2014). Start at {@link
 * dev.triptych.core.incremental.BatchProblem}.
 */
@NullMarked
package dev.triptych.core.incremental;

import org.jspecify.annotations.NullMarked;
