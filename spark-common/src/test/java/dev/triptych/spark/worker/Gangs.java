package dev.triptych.spark.worker;

import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.Stragglers;
import dev.triptych.spark.data.TrainingData;
import java.time.Duration;

/** Gangs whose workers have one core each. */
final class Gangs {
  private Gangs() {}

  static Gang of(TrainingData data, Duration maxWait) {
    Steps steps = new Steps(1, StepSize.constant(1), new Sgd());
    RunSettings run =
        new RunSettings(data.numWorkers(), Budget.of(1, 4), steps, 0, Stragglers.none(), maxWait);
    return new Gang(data.blocks().context(), run, slots -> WorkerGroup.of(data, slots));
  }
}
