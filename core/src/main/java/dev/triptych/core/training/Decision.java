package dev.triptych.core.training;

import java.util.List;
import java.util.stream.Collectors;

/**
 * One line of a training plan.
 *
 * @param topic what was decided, such as {@code Batch size}
 * @param reason why; empty for a fact
 */
public record Decision(String topic, String value, String reason) {
  /** Returns the lines of a plan as text, with the values aligned. */
  public static String text(List<Decision> plan) {
    return plan.stream()
        .map(
            line ->
                "%-12s %s".formatted(line.topic + ":", line.value)
                    + (line.reason.isEmpty() ? "" : " (" + line.reason + ")"))
        .collect(Collectors.joining("\n"));
  }
}
