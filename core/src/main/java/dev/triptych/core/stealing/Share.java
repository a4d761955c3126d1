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
  /** How far a chunk may be from whole steps, relative to its rows. */
  private static final double MAX_MISFIT = 1.0 / 16;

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

    /** A pass ends with the step that is nearest to the chunk's last row. */
    private long pass() {
      return (long) ((position + 0.5) / stepsPerChunk);
    }

    /** Returns the steps until it is another chunk's turn. */
    double remaining() {
      return cursors.size() == 1
          ? Double.POSITIVE_INFINITY
          : (pass() + 1) * stepsPerChunk - (position + 0.5);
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
   * Cuts the blocks into chunks of at least {@code minRows}, which have all had the same passes. A
   * step stays within its chunk, so chunks are close to whole steps. Otherwise an epoch would
   * repeat some rows and miss others.
   */
  Share(
      int owner, long[] rowsPerBlock, long minRows, double rowsPerStep, double passes, long seed) {
    this.seed = seed;
    long left = Arrays.stream(rowsPerBlock).sum();
    stepsPerPass = left / rowsPerStep;
    long rows = 0;
    for (int first = 0, end = 1; end <= rowsPerBlock.length; end++) {
      rows += rowsPerBlock[end - 1];
      double steps = rows / rowsPerStep;
      double missing = Math.rint(steps) * rowsPerStep - rows;
      long nextRows = end < rowsPerBlock.length ? rowsPerBlock[end] : 0;
      boolean isComplete =
          rows >= minRows && Math.abs(missing) <= MAX_MISFIT * rows && missing <= nextRows / 2.0;
      boolean leavesEnough =
          left - rows >= Math.max((double) minRows, (1 - MAX_MISFIT) * rowsPerStep);
      if (end == rowsPerBlock.length || (isComplete && leavesEnough)) {
        cursors.add(new Cursor(new Chunk(owner, first, end), steps, passes));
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
