package dev.triptych.experiment;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.InterceptGain;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Softmax;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.read.InputNotes;
import java.util.Locale;

/** Warns when a model without an intercept fits the user's data clearly worse than one with. */
final class InterceptWarning {
  /** Bounds the driver's work: stored values in the sample, times parameters per feature. */
  private static final double MAX_SAMPLED_VALUES = 200_000;

  private static final double MAX_SAMPLED_ROWS = 5000;

  private InterceptWarning() {}

  static void addTo(InputNotes notes, Model model, double lambda, TrainingData data) {
    if (model.hasIntercepts() || !(model instanceof LinearModel || model instanceof Softmax)) {
      return;
    }
    double share =
        Math.min(
            1,
            Math.min(
                MAX_SAMPLED_ROWS / data.numRows(),
                MAX_SAMPLED_VALUES / data.numStored() / model.parametersPerFeature()));
    ExampleBlock sample =
        ExampleBlock.concat(
            data.sample((int) Math.ceil(share * (double) data.numRows() / data.numWorkers())));
    if (sample.numStored() == 0) {
      return;
    }
    // A small sample needs a stronger penalty, or it is fitted perfectly either way.
    InterceptGain gain =
        InterceptGain.of(
            model, share < 1 ? Math.max(lambda, 1.0 / sample.numRows()) : lambda, sample);
    if (gain.isClear()) {
      notes.warn(
          String.format(
              Locale.ROOT,
              "the model has no intercept; --intercept would lower the objective from about %.4g to %.4g%s",
              gain.without(),
              gain.with(),
              share < 1 ? " on a sample" : ""));
    }
  }
}
