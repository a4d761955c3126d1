package dev.triptych.spark.data;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.plan.CostModel;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * How features are scaled, by the statistics of the training set.
 *
 * @param kind which way
 * @param factor what every value is multiplied by; 1 unless kind is FACTOR
 */
public record Scale(Kind kind, double factor) {
  /** As it is. */
  public static final Scale NONE = new Scale(Kind.NONE, 1);

  /** Every feature to [0, 1]. */
  public static final Scale MINMAX = new Scale(Kind.MINMAX, 1);

  /** Every feature to standard deviation 1, not centred, so that sparse data stays sparse. */
  public static final Scale STANDARD = new Scale(Kind.STANDARD, 1);

  /** The ways. */
  public enum Kind {
    NONE,
    MINMAX,
    STANDARD,
    AUTO,
    FACTOR
  }

  public Scale {
    if (factor == 0 || !Double.isFinite(factor)) {
      throw new IllegalArgumentException("factor must be finite and not zero, got " + factor);
    }
  }

  /** The scaling of some rows, or null for none, and how many zeros it turns into stored values. */
  record Fitted(@Nullable FeatureScaling scaling, long numAdded) {}

  /**
   * Finds the scaling; may run a Spark job. {@link Kind#AUTO} scales the features that have a unit.
   */
  Fitted fit(PackedRows rows, int numFeatures, IntPredicate hasUnit) {
    if (kind != Kind.NONE && kind != Kind.AUTO) {
      HeapLimit.check(
          Setting.SCALE.toString(), numFeatures, (kind == Kind.FACTOR ? 16.0 : 96.0) * numFeatures);
    }
    return switch (kind) {
      case NONE -> new Fitted(null, 0);
      // As in the planner, the driver has no statistics of a model that it cannot hold.
      case AUTO ->
          numFeatures > CostModel.MAX_COLLECTED_WEIGHTS
                  || IntStream.range(0, numFeatures).noneMatch(hasUnit)
              ? new Fitted(null, 0)
              : new Fitted(FeatureScaling.withoutUnits(rows.statistics(numFeatures), hasUnit), 0);
      case FACTOR -> new Fitted(FeatureScaling.factor(numFeatures, factor), 0);
      case STANDARD -> new Fitted(FeatureScaling.standard(statistics(rows, numFeatures)), 0);
      case MINMAX -> {
        FeatureStatistics features = statistics(rows, numFeatures);
        FeatureScaling scaling = FeatureScaling.minMax(features);
        yield new Fitted(
            scaling,
            IntStream.of(scaling.shifted())
                .mapToLong(j -> features.numRows() - features.count(j))
                .sum());
      }
    };
  }

  /** Checkpoints hold a checksum of the scaled values, so the rounding must not change. */
  private static FeatureStatistics statistics(PackedRows rows, int numFeatures) {
    return FeatureSums.statistics(rows.byCore(), numFeatures, false);
  }

  /** Every value times {@code factor}, such as 1/255 for pixels. */
  public static Scale times(double factor) {
    return new Scale(Kind.FACTOR, factor);
  }

  /**
   * {@code auto}, {@code none}, {@code minmax}, {@code standard}, a number such as {@code 0.5}, or
   * a fraction such as {@code 1/255}.
   *
   * @throws InvalidInputException otherwise
   */
  public static Scale parse(String text) {
    switch (text) {
      case "none":
        return NONE;
      case "minmax":
        return MINMAX;
      case "standard":
        return STANDARD;
      case "auto":
        return new Scale(Kind.AUTO, 1);
      default:
        try {
          String[] parts = text.split("/", 2);
          double divisor = parts.length == 1 ? 1 : Double.parseDouble(parts[1]);
          return times(Double.parseDouble(parts[0]) / divisor);
        } catch (IllegalArgumentException e) {
          throw InvalidInputException.of(
              e,
              "%s: expected auto, none, minmax, standard or a factor such as 1/255, got \"%s\"",
              Setting.SCALE,
              text);
        }
    }
  }
}
