package dev.triptych.gossip.train;

import dev.triptych.spark.checkpoint.Checkpoints;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * After which rounds a run is saved. Between epochs: at multiples of a number of rounds. Between
 * times: rounds are counted from the speed so far, after a few rounds to measure it. Not
 * thread-safe; time comes in as a number.
 */
final class CheckpointCuts {
  private static final int PROBES = 100;

  private final @Nullable Duration every;
  private final long everyRounds;
  private final long totalRounds;
  private final long probeRounds;
  private long savedNanos;
  private long startRound = -1;
  private double startSeconds;

  /** Without checkpoints there are no cuts. */
  CheckpointCuts(
      @Nullable Checkpoints checkpoints, double epochsPerRound, long totalRounds, long nowNanos) {
    this.every = checkpoints == null ? null : checkpoints.every();
    this.everyRounds =
        checkpoints == null
            ? Long.MAX_VALUE
            : Math.max(1, Math.round(checkpoints.everyEpochs() / epochsPerRound));
    this.totalRounds = totalRounds;
    this.probeRounds = Math.max(1, Math.min(totalRounds / PROBES, Math.round(1 / epochsPerRound)));
    this.savedNanos = nowNanos;
  }

  /**
   * The round before which the run pauses next, after {@code round}.
   *
   * @param clockSeconds on the training clock
   */
  long after(long round, double clockSeconds, long nowNanos) {
    if (every == null) {
      return (round / everyRounds + 1) * everyRounds;
    }
    if (startRound < 0) {
      startRound = round;
      startSeconds = clockSeconds;
    }
    if (clockSeconds == startSeconds) {
      return round + probeRounds;
    }
    double roundsPerSecond = (round - startRound) / (clockSeconds - startSeconds);
    double left = Math.max(0, every.toNanos() - (nowNanos - savedNanos)) / 1e9;
    double rounds = Math.ceil(left * roundsPerSecond);
    return round + (long) Math.max(1, Math.min(rounds, totalRounds));
  }

  /** Whether the run is to be saved when it pauses before {@code round}. */
  boolean isDue(long round, long nowNanos) {
    return every == null ? round % everyRounds == 0 : nowNanos - savedNanos >= every.toNanos();
  }

  void saved(long nowNanos) {
    savedNanos = nowNanos;
  }
}
