package dev.triptych.experiment;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/**
 * Where an option applies, beside its declaration. Recipes and comparisons of estimators follow
 * from it. An option without it describes the training in all modes. Internal; public for the
 * command line.
 */
@Retention(RetentionPolicy.RUNTIME)
public @interface Scope {
  /** The {@link #algorithm} of an option that all gossip algorithms with rounds have. */
  String ROUNDS = "rounds";

  /** What an option describes. */
  enum Role {
    /** What is trained, and how. An estimator's params replace it. */
    TRAINING,
    /** The same, but each value is a variant, and a recipe names only its own. */
    VARIANTS,
    /** A run, also that of an estimator. */
    RUN,
    /** A comparison, also that of an estimator. A recipe does not copy it. */
    COMPARISON,
    /** The files of this command, which no other command should use. */
    FILES;

    /** Returns true if the comparison of an estimator takes the option itself. */
    public boolean suitsEstimator() {
      return this == RUN || this == COMPARISON;
    }
  }

  Role role() default Role.TRAINING;

  Mode[] modes() default {Mode.SYNC, Mode.ASYNC, Mode.GOSSIP, Mode.MLLIB};

  /** In gossip mode, the only algorithm that has the option; empty for all. */
  String algorithm() default "";

  /** The param of estimators that takes the same values, if there is one. */
  String param() default "";

  /** Whether the option changes the training in a way that no estimator can. */
  boolean commandLineOnly() default false;
}
