package dev.triptych.report;

import dev.triptych.report.RunsFile.Run;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** How the workers of a run were slowed down on purpose, as its settings tell. */
final class SlowWorkers {
  private static final Pattern SLOW = Pattern.compile("worker \\d+:? ([\\d.]+)x");
  private static final Pattern PACE =
      Pattern.compile("every (pass|batch) >= (?:exp:)?([\\d.]+) ms");

  private SlowWorkers() {}

  /** Such as {@code one worker five times slower}; null if none was. */
  static @Nullable String of(Run run) {
    List<Double> factors =
        SLOW.matcher(words(run)).results().map(slow -> Double.parseDouble(slow.group(1))).toList();
    return switch (factors.size()) {
      case 0 -> null;
      case 1 -> "one worker " + Words.times(factors.get(0)) + " slower";
      default -> factors.size() + " stragglers";
    };
  }

  /** Such as {@code 150 ms per pass}; empty where workers went as fast as they could. */
  static String pace(Run run) {
    Matcher pace = PACE.matcher(words(run));
    return pace.find()
        ? Words.seconds(Double.parseDouble(pace.group(2)) / 1e3) + " per " + pace.group(1)
        : "";
  }

  private static String words(Run run) {
    return run.settings().getOrDefault("stragglers", "");
  }
}
