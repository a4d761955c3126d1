/** Evaluators that MLlib lacks. */
@NullMarked
package dev.triptych.ml.evaluation;

import org.jspecify.annotations.NullMarked;
