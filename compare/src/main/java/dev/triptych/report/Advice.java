package dev.triptych.report;

import dev.triptych.report.Contest.Entry;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The mode that simulated runs on one kind of workers recommend.
 *
 * @param first the fastest mode, then those within the simulator's error; empty if none converged
 * @param seconds of the fastest until 1% relative suboptimality
 * @param reason what the fastest sends and why the next is slower; or why there is no advice
 * @param commands terminal lines that train like the fastest
 */
public record Advice(List<String> first, double seconds, String reason, List<String> commands) {
  /**
   * The simulated ratios of two modes were within this factor; see docs/internals/benchmarks.md.
   */
  private static final double SIMULATION_ERROR = 2;

  /** Tells the user how far to trust a simulation. */
  public static final String ACCURACY =
      "Simulated times, and the ratio of two modes, can be off by a factor of 2; compare measures them.";

  /** Returns the advice for runs on one kind of workers. */
  public static Advice of(RunsFile file) {
    Verdict verdict = Verdict.of(file);
    Contest contest = verdict.contests().isEmpty() ? null : verdict.contests().get(0);
    Entry fastest = contest == null ? null : contest.fastest();
    if (contest == null || fastest == null) {
      return new Advice(List.of(), Double.POSITIVE_INFINITY, verdict.headline(), List.of());
    }
    double bytes = Objects.requireNonNull(fastest.bytes());
    String reason =
        "In the simulation, %s %s in %s and sent %s MB. %s"
            .formatted(
                fastest.label(),
                contest.level().words(),
                fastest.result(),
                Words.significant(bytes / 1e6, 2),
                verdict.reason());
    List<String> close =
        contest.entries().stream()
            .filter(entry -> entry.orNever() <= SIMULATION_ERROR * fastest.orNever())
            .sorted(Comparator.comparingDouble(Entry::orNever))
            .map(Entry::label)
            .toList();
    return new Advice(
        close,
        fastest.orNever(),
        reason.strip(),
        Stream.concat(Stream.of(""), verdict.commandLines().stream()).toList());
  }

  /** Returns the recommendation as a sentence. */
  public String headline() {
    return switch (first.size()) {
      case 0 -> "No mode can be recommended.";
      case 1 -> "Use " + first.get(0) + ".";
      default -> "Use " + Words.or(first) + ": they differ by less than the simulator's error.";
    };
  }

  /** Returns text such as {@code async or gossip, 140 ms (simulated)}. */
  public String inShort() {
    return first.isEmpty()
        ? "no mode converges"
        : Words.or(first) + ", " + Words.seconds(seconds) + " (simulated)";
  }
}
