package dev.triptych.report;

import dev.triptych.core.training.Stragglers;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How the workers of a run were slowed down on purpose.
 *
 * @param seconds minimum time of a pass or a mini-batch; absent if workers were not throttled
 * @param per {@code pass} or {@code batch}
 * @param factors one for each simulated straggler
 */
public record Slowdown(@Nullable Double seconds, @Nullable String per, List<Double> factors) {
  static final Slowdown NONE = new Slowdown(null, null, List.of());

  private static final Pattern LEGACY_FACTOR = Pattern.compile("worker \\d+:? (\\d+(?:\\.\\d+)?)x");
  private static final Pattern LEGACY_DELAY =
      Pattern.compile("every (pass|batch) >= (?:exp:)?(\\d+(?:\\.\\d+)?) ms");

  /** Returns null if no worker is slowed down. */
  public static @Nullable Slowdown of(Stragglers stragglers) {
    if (stragglers.isNone()) {
      return null;
    }
    List<Double> factors = stragglers.factors().values().stream().filter(f -> f > 1).toList();
    return stragglers.delayNanos() == 0
        ? new Slowdown(null, null, factors)
        : new Slowdown(
            (double) stragglers.delayNanos() / 1e9,
            stragglers.isPerPass() ? "pass" : "batch",
            factors);
  }

  /** Migrates a run of the first releases, which stored only this text. */
  static Slowdown ofLegacySetting(String text) {
    List<Double> factors =
        LEGACY_FACTOR.matcher(text).results().map(slow -> Double.valueOf(slow.group(1))).toList();
    Matcher delay = LEGACY_DELAY.matcher(text);
    return delay.find()
        ? new Slowdown(Double.parseDouble(delay.group(2)) / 1e3, delay.group(1), factors)
        : new Slowdown(null, null, factors);
  }

  boolean hasStragglers() {
    return !factors.isEmpty();
  }

  /** Returns text such as {@code a simulated straggler (five times slower)}, or an empty string. */
  String stragglers() {
    return switch (factors.size()) {
      case 0 -> "";
      case 1 -> "a simulated straggler (" + Words.times(factors.get(0)) + " slower)";
      default -> factors.size() + " simulated stragglers";
    };
  }

  /** Returns text such as {@code throttled to 150 ms per pass}, or an empty string. */
  String throttle() {
    return seconds == null ? "" : "throttled to " + Words.seconds(seconds) + " per " + per;
  }
}
