package dev.triptych.core.metrics;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.loss.Loss.LabelKind;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A quality on the validation rows that is good enough.
 *
 * @param metric null for the validation loss
 */
public record QualityTarget(@Nullable Metric metric, double value) {
  private static final String LOSS = "loss";

  /** Reads text such as {@code auc=0.8}; throws {@code InvalidInputException} for any other. */
  public static QualityTarget parse(String text) {
    String[] parts = text.toLowerCase(Locale.ROOT).split("=", -1);
    Metric metric =
        Arrays.stream(LabelKind.values())
            .map(Metric::usualFor)
            .filter(each -> name(each).equals(parts[0]))
            .findFirst()
            .orElse(null);
    require(
        parts.length == 2
            && (metric != null || parts[0].equals(LOSS))
            && parts[1].matches("(\\d{1,30}\\.?\\d*|\\.\\d+)(e[-+]?\\d{1,2})?"),
        "expected an objective, or loss, auc, accuracy, rmse or deviance with a value such as auc=0.8, got \"%s\"",
        text);
    QualityTarget target = new QualityTarget(metric, Double.parseDouble(parts[1]));
    require(
        !target.isHigherBetter() || target.value <= 1,
        "expected %s from 0 to 1, got %s",
        parts[0],
        parts[1]);
    return target;
  }

  /** Returns the name of a metric, or of the loss, as {@link #parse} reads it. */
  public static String name(@Nullable Metric metric) {
    return metric == null ? LOSS : metric.label.toLowerCase(Locale.ROOT);
  }

  /** Returns true for AUC and accuracy. */
  public boolean isHigherBetter() {
    return metric != null && metric.isBetter(1, 0);
  }

  /** Returns true if a result is at least as good as the target. */
  public boolean isReached(Validation result) {
    double found = metric == null ? result.loss() : result.metric();
    return isHigherBetter() ? found >= value : found <= value;
  }

  /** Returns the same target for labels that are divided by {@code unit}. */
  public QualityTarget inUnit(double unit) {
    return new QualityTarget(metric, value / (metric == null ? unit * unit : unit));
  }

  /** Returns the text that {@link #parse} reads. */
  @Override
  public String toString() {
    return name(metric) + "=" + BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
  }
}
