package dev.triptych.ml.contract;

import java.util.List;
import org.apache.spark.ml.Estimator;

/** An estimator under test, a task that it can learn, and its exceptions to the contract. */
record Subject(Estimator<?> prototype, Task task, List<Exemption> exemptions) {

  static Subject of(Estimator<?> prototype, Task task, Exemption... exemptions) {
    return new Subject(prototype, task, List.of(exemptions));
  }
}
