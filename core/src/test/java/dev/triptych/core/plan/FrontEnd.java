package dev.triptych.core.plan;

import static dev.triptych.core.plan.Request.Option.MLLIB_PARAMS;
import static dev.triptych.core.plan.Request.Option.ROUNDED_MESSAGES;
import static dev.triptych.core.plan.Request.Option.SERVER_STEPS;
import static dev.triptych.core.plan.Request.Option.STREAMED_WEIGHTS;
import static dev.triptych.core.plan.Request.Option.TIMED;

import java.util.Set;

/** The options that the estimators and the commands pass. */
enum FrontEnd {
  ESTIMATOR(MLLIB_PARAMS),
  TRAIN(STREAMED_WEIGHTS, ROUNDED_MESSAGES),
  COMPARE(STREAMED_WEIGHTS, ROUNDED_MESSAGES, TIMED),
  SAME_OPTIMIZER(STREAMED_WEIGHTS, ROUNDED_MESSAGES, TIMED, SERVER_STEPS);

  @SuppressWarnings("ImmutableEnumChecker")
  final Set<Request.Option> options;

  FrontEnd(Request.Option... options) {
    this.options = Set.of(options);
  }
}
