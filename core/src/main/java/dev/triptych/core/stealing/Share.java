package dev.triptych.core.stealing;

import dev.triptych.core.data.IndexPermutation;
import dev.triptych.core.stealing.WorkScheduler.Chunk;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** One worker's rows, and how far each of their chunks has been leased. */
final class Share {
  final List<Cursor> cursors = new ArrayList<>();
  final double stepsPerPass;
  private final long seed;
  long numSteps;
  private double waived;

  /** The position in the mini-batches of one chunk. */
  final class Cursor {
    final Chunk chunk;

    /** The executors that have fetched it. */
    final Set<String> copies = new HashSet<>();

    private final double stepsPerChunk;
    private long position;
    private int user = -1;
    private long usedPass = -1;

    private Cursor(Chunk chunk, double stepsPerChunk, double passes) {
      this.chunk = chunk;
      this.stepsPerChunk = stepsPerChunk;
      position = Math.round(passes * stepsPerChunk);
      numSteps += position;
    }

    private long pass() {
      return (long) (position / stepsPerChunk);
    }

    /** Returns the steps until it is another chunk's turn. */
    double remaining() {
      return cursors.size() == 1
          ? Double.POSITIVE_INFINITY
          : (pass() + 1) * stepsPerChunk - position;
    }

    /**
     * Orders chunks for a worker: the one that it has begun, untouched ones, those that others have
     * begun.
     */
    int rank(int worker) {
      return usedPass != pass() ? 1 : user == worker ? 0 : 2;
    }

    Lease.Part take(int worker, int count) {
      user = worker;
      usedPass = pass();
      position += count;
      numSteps += count;
      return new Lease.Part(chunk, position - count, count);
    }
  }

  /**
   * Cuts the blocks into chunks of at least {@code minRows}, which have all had the same passes.
   */
  Share(
      int owner, long[] rowsPerBlock, long minRows, double rowsPerStep, double passes, long seed) {
    this.seed = seed;
    long left = Arrays.stream(rowsPerBlock).sum();
    stepsPerPass = left / rowsPerStep;
    long rows = 0;
    for (int first = 0, end = 1; end <= rowsPerBlock.length; end++) {
      rows += rowsPerBlock[end - 1];
      if (end == rowsPerBlock.length || (rows >= minRows && left - rows >= minRows)) {
        cursors.add(new Cursor(new Chunk(owner, first, end), rows / rowsPerStep, passes));
        left -= rows;
        rows = 0;
        first = end;
      }
    }
  }

  double passes() {
    return numSteps / stepsPerPass + waived;
  }

  /** Counts at least this many passes as done. */
  void waiveUpTo(double least) {
    waived += Math.max(0, least - passes());
  }

  /** Returns the chunks that the current pass has not finished, in that pass's random order. */
  List<Cursor> due() {
    long pass = cursors.stream().mapToLong(Cursor::pass).min().orElseThrow();
    long salt = IndexPermutation.mix(IndexPermutation.mix(seed) + pass);
    return cursors.stream()
        .filter(cursor -> cursor.pass() == pass)
        .sorted(
            Comparator.comparingLong(
                cursor -> IndexPermutation.mix(salt + cursor.chunk.firstBlock())))
        .toList();
  }
}
