package dev.triptych.ml.training;

import dev.triptych.core.data.EqualRows;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.plan.FurtherSplits;
import dev.triptych.core.plan.FurtherSplits.Losses;
import dev.triptych.core.plan.LinearPart;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.Safeguards;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.ValidationRows;
import java.util.List;
import java.util.Objects;

/**
 * Fits the {@link LinearPart} of a flexible model on the driver, with a cross-validated penalty. A
 * sample bounds the cost; on more rows, mini-batches get close to the linear optimum themselves.
 */
final class LinearFallback {
  private final Plan plan;
  private final ValidationRows validation;
  private final LinearPart part;
  private final double share;
  private final ExampleBlock sample;

  /** Collects the sample in a Spark job. */
  LinearFallback(Plan plan, TrainingData data, ValidationRows validation) {
    this.plan = plan;
    this.validation = validation;
    part = Objects.requireNonNull(plan.family().linearPart());
    share = part.share(data.summary());
    sample =
        ExampleBlock.concat(
            data.sample((int) Math.ceil(share * (double) data.numRows() / data.numWorkers())));
  }

  /** Returns weights of the flexible model. */
  double[] fit() {
    return part.fit(distinct(sample));
  }

  /**
   * Returns true unless the flexible model is clearly better, given both validation losses.
   *
   * @param epochs after which the flexible model was best
   */
  boolean isPreferred(double ofFlexible, double ofLinear, int epochs, long seed) {
    ExampleBlock trained = distinct(sample);
    // Copies of a row are no further evidence.
    double numRows = (double) validation.size().numRows() * trained.numRows() / sample.numRows();
    Losses first = new Losses(ofFlexible, ofLinear, numRows);
    LabelKind labels = part.model().labelKind();
    return first.favorLinear(labels)
        || (gainsFromHeldOutRows()
            && FurtherSplits.numNeeded(numRows) > 0
            && new FurtherSplits(plan, trained, distinct(heldOut()), seed)
                .after(first, epochs)
                .favorLinear(labels));
  }

  /** Returns true if the sample has all training rows, and others were held out. */
  boolean gainsFromHeldOutRows() {
    return share >= 1 && plan.safeguards().heldOut().value() > 0;
  }

  /** Fits the held-out rows too; a Spark job. */
  double[] refit() {
    return part.fit(distinct(ExampleBlock.concat(List.of(sample, heldOut()))));
  }

  private ExampleBlock heldOut() {
    return ExampleBlock.concat(Collect.toList(validation.blocks()));
  }

  private ExampleBlock distinct(ExampleBlock rows) {
    return plan.safeguards().split() == Safeguards.Split.GROUPED ? EqualRows.merged(rows) : rows;
  }
}
