/** The folder of an incremental learner. Internal, and public for the estimators and the report. */
@NullMarked
package dev.triptych.ml.history;

import org.jspecify.annotations.NullMarked;
