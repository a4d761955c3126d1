package dev.triptych.async.train;

import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.Messages;
import dev.triptych.core.plan.Workload;
import dev.triptych.core.training.Steps;
import dev.triptych.spark.data.SummarizedData;
import dev.triptych.spark.data.TrainingData;
import java.util.Locale;

/** Whether workers pull and push all parameters or only those that a mini-batch touches. */
enum PushFormat {
  DENSE,
  SPARSE;

  /** For results. */
  String words() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns the planned format. Without a plan it asks the planner, which may take a Spark job. */
  static PushFormat choose(Objective objective, TrainingData data, AsyncSettings settings) {
    Boolean isSparse = settings.traffic().sparseMessages();
    if (isSparse == null) {
      Steps steps = settings.run().steps();
      SummarizedData rows = SummarizedData.of(data, "");
      isSparse =
          Messages.obstacleToSparse(objective.model(), rows.summary(), steps) == null
              && Messages.areSparse(
                      new Workload(
                          objective, rows.sampled().summary(), 0, data::maxInverseFrequency),
                      steps,
                      settings.traffic().pushEvery())
                  .value();
    }
    return isSparse ? SPARSE : DENSE;
  }
}
