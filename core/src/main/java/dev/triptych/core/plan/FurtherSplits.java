package dev.triptych.core.plan;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.ValidationSums;
import dev.triptych.core.model.Model;
import dev.triptych.core.training.EarlyStopping;
import dev.triptych.core.training.Steps;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Cross-validates a flexible model against its {@link LinearPart}, where one split has too few
 * validation rows to decide. Each further split validates on a quarter of the training rows, and
 * trains for as long as the first one found best.
 */
public final class FurtherSplits {
  static final int MAX_SPLITS = 4;

  /** The mean validation losses of both models on so many rows. */
  public record Losses(double ofFlexible, double ofLinear, double numRows) {
    Losses with(Losses other) {
      double total = numRows + other.numRows;
      return new Losses(
          (numRows * ofFlexible + other.numRows * other.ofFlexible) / total,
          (numRows * ofLinear + other.numRows * other.ofLinear) / total,
          total);
    }

    /** Returns true unless the flexible model is clearly better. */
    public boolean favorLinear(LabelKind labels) {
      return ofLinear < EarlyStopping.limitOfSimpler(ofFlexible, numRows, labels == LabelKind.REAL);
    }
  }

  private final SampleTraining training;
  private final Steps steps;
  // By label, so that every fourth row is a stratified sample.
  private final int[] sorted;

  /** Takes all rows of the first split, without copies. */
  public FurtherSplits(Plan plan, ExampleBlock trained, ExampleBlock heldOut, long seed) {
    training =
        new SampleTraining(
            plan.transform().objective(), ExampleBlock.concat(List.of(trained, heldOut)), seed);
    steps = plan.trainerSteps().inner();
    sorted =
        IntStream.range(0, trained.numRows())
            .boxed()
            .sorted(Comparator.comparingDouble(trained::label))
            .mapToInt(Integer::intValue)
            .toArray();
  }

  /** Returns true if a plan may hold out too few distinct rows. */
  static boolean mayFollow(Plan plan) {
    long numHeldOut = plan.safeguards().heldOut().value();
    return plan.finish().triesLinear()
        && numHeldOut > 0
        && (numNeeded((double) numHeldOut) > 0
            || plan.safeguards().split() == Safeguards.Split.GROUPED);
  }

  /** Returns how many splits must follow one with so many validation rows. */
  public static int numNeeded(double numRows) {
    return (int) Math.min(MAX_SPLITS, Math.ceil(Safeguards.MIN_VALIDATION_ROWS / numRows) - 1);
  }

  /** Returns the losses of the first split together with those of the further ones. */
  public Losses after(Losses first, int epochs) {
    return IntStream.range(0, Math.min(sorted.length, numNeeded(first.numRows)))
        .mapToObj(split -> losses(split, epochs))
        .reduce(first, Losses::with);
  }

  private Losses losses(int split, int epochs) {
    int[] heldOut =
        IntStream.iterate(split, k -> k < sorted.length, k -> k + MAX_SPLITS)
            .map(k -> sorted[k])
            .sorted()
            .toArray();
    int[] rest =
        IntStream.range(0, training.rows().numRows())
            .filter(row -> Arrays.binarySearch(heldOut, row) < 0)
            .toArray();
    double[] flexible =
        training.train(rest, steps.optimizer(), steps.batchSize(), steps.stepSize(), epochs);
    LinearPart part =
        Objects.requireNonNull(ModelFamily.of(training.objective().model()).linearPart());
    double[] linear = part.fit(training.rows().pick(rest));
    ExampleBlock rows = training.rows().pick(heldOut);
    return new Losses(loss(flexible, rows), loss(linear, rows), heldOut.length);
  }

  private double loss(double[] weights, ExampleBlock rows) {
    Model model = training.objective().model();
    ValidationSums sums = new ValidationSums(model.labelKind());
    ModelFamily.of(model).validate(model, rows, weights, sums);
    return sums.result().loss();
  }
}
