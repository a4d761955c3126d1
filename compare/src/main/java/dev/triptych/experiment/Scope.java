package dev.triptych.experiment;

import dev.triptych.ml.settings.Key;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/**
 * How recipes treat an option of the data or the command, which is not a {@link Key}. One without
 * this annotation describes the training. Internal; public for the command line.
 */
@Retention(RetentionPolicy.RUNTIME)
public @interface Scope {
  Key.Role role() default Key.Role.TRAINING;

  /** Whether the option changes the training in a way that no estimator can. */
  boolean commandLineOnly() default false;
}
