package dev.triptych.report;

import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Run;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Which mode some runs on workers of one kind speak for.
 *
 * @param first modes between which there is no clear difference; empty if none came near the
 *     optimum
 * @param seconds that the fastest takes until 1 % of the way to the optimum is left
 * @param reason what the fastest sends, and who is next; or why there is none
 * @param options of the command {@code compare} that train like the fastest
 */
public record Advice(List<String> first, double seconds, String reason, String options) {
  private static final Map<String, String> OPTIONS =
      new TreeMap<>(
          Map.of(
              "gossip-algorithm", "--gossip-algorithm",
              "topology", "--topology",
              "aggregation", "--aggregation",
              "batch", "--batch",
              "servers", "--shards",
              "workers", "--workers"));

  /** Of runs on workers of one kind. */
  public static Advice of(RunsFile file) {
    Verdict verdict = Verdict.of(file);
    Contest contest = verdict.contests().isEmpty() ? null : verdict.contests().get(0);
    Entry fastest = contest == null ? null : contest.fastest();
    Level level = verdict.level();
    if (contest == null || fastest == null || level == null) {
      return new Advice(List.of(), Double.POSITIVE_INFINITY, verdict.headline(), "");
    }
    Run run = Series.of(file.runs()).get(fastest.series()).representative();
    double bytes = level.reachedAt(run, point -> Objects.requireNonNullElse(point.bytes(), 0L));
    StringBuilder words =
        new StringBuilder(
            "It takes %s to reach 1%% relative suboptimality and sends %s MB"
                .formatted(fastest.result(), Words.significant(bytes / 1e6, 2)));
    contest.entries().stream()
        .filter(entry -> entry != fastest && entry.seconds() != null)
        .min(Comparator.comparingDouble(Entry::orNever))
        .ifPresent(
            next ->
                words.append(
                    "; %s takes %s as long"
                        .formatted(next.label(), Words.times(next.orNever() / fastest.orNever()))));
    return new Advice(
        contest.first(), fastest.orNever(), words.append('.').toString(), options(run));
  }

  /** Such as {@code async or gossip, 140 ms}. */
  public String inShort() {
    return first.isEmpty() ? "no mode converges" : Words.or(first) + ", " + Words.seconds(seconds);
  }

  private static String options(Run run) {
    StringBuilder options = new StringBuilder("--modes " + run.mode());
    OPTIONS.forEach(
        (setting, option) -> {
          String value = run.settings().get(setting);
          if (value != null) {
            options.append(' ').append(option).append(' ').append(value);
          }
        });
    return options.toString();
  }
}
