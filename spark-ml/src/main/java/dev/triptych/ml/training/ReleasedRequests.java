package dev.triptych.ml.training;

import dev.triptych.core.Setting;
import dev.triptych.core.SettingMessage;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.plan.Generalization;
import dev.triptych.core.plan.Method;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.data.RequestedSteps;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.VirtualSyncTrainer;
import org.jspecify.annotations.Nullable;

/** Translates the arguments of the session's methods that take no {@link Request}. */
final class ReleasedRequests {
  private ReleasedRequests() {}

  /** Returns a request for the variables and the step size that all modes of a comparison share. */
  static Request comparison(Request.StepSettings steps) {
    return new Request(
        Request.FrontEnd.COMPARE,
        Methods.sync(SyncSettings.Algorithm.SGD, false),
        null,
        steps,
        new Request.Limits(null, 1, new StopRule(0, 0), false, null),
        null,
        null,
        null,
        Generalization.NONE);
  }

  /** Without a policy, the run is timed. */
  static Request of(
      TrainingMethod method,
      RunSettings run,
      RequestedSteps steps,
      @Nullable ConvergencePolicy policy) {
    RunSettings probe = ModeRunner.withPlaceholderSteps(run, steps.settings());
    Request.FrontEnd frontEnd = policy == null ? Request.FrontEnd.COMPARE : Request.FrontEnd.TRAIN;
    StopRule stop = policy == null ? new StopRule(0, 0) : policy.stop().lbfgs();
    Method described;
    String aggregation = null;
    int localPasses = 0;
    if (method instanceof TrainingMethod.Sync sync) {
      described = Methods.sync(sync.algorithm(), sync.isModelParallel());
      aggregation = sync.settings().apply(probe).aggregation().optionName();
      stop = sync.settings().apply(probe).stop();
      localPasses = sync.localPasses();
      frontEnd =
          sync.trainer() instanceof VirtualSyncTrainer ? Request.FrontEnd.SIMULATE : frontEnd;
    } else if (method instanceof TrainingMethod.Async async) {
      described =
          Methods.async(
              async.consistency(),
              async.transport(),
              async.settings().apply(probe).traffic().pushEvery());
    } else {
      described = Methods.gossip(((TrainingMethod.Gossip) method).algorithm());
    }
    boolean isOpenEnded = policy != null && policy.mayRefine();
    boolean isToleranceSet =
        policy != null && policy.stop().miniBatchTolerance() == stop.tolerance();
    return new Request(
        frontEnd,
        described,
        null,
        steps.settings(),
        new Request.Limits(
            isOpenEnded ? null : (Double) run.epochs(),
            run.epochs(),
            stop,
            isToleranceSet,
            run.target()),
        localPasses,
        aggregation,
        null,
        Generalization.NONE);
  }

  static String spelled(SettingMessage warning, ConvergencePolicy policy) {
    return warning
        .toString()
        .replace(Setting.OPTIMIZER + " and " + Setting.STEP_SIZE, policy.stepOptions())
        .replace(Setting.EPOCHS.toString(), policy.budgetOption());
  }
}
