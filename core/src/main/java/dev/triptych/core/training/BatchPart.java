package dev.triptych.core.training;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.ExampleBlock;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One core's rows of a mini-batch, which may lie in several blocks. */
public final class BatchPart {
  /** The work on a row besides its values, in values. */
  private static final int ROW_OVERHEAD = 4;

  private static final int PROBED_ROWS = 64;

  private final List<Piece> pieces = new ArrayList<>(2);

  @SuppressWarnings("ArrayRecordComponent")
  private record Piece(ExampleBlock block, int[] rows, int from, int to) {
    int work(int index) {
      return ROW_OVERHEAD + block.rowLength(rows[index]);
    }

    long work() {
      long sum = 0;
      for (int i = from; i < to; i++) {
        sum += work(i);
      }
      return sum;
    }
  }

  private BatchPart() {}

  /** Splits a mini-batch into parts of about equal work. Some may be empty. */
  public static List<BatchPart> split(BatchStream batches, long step, int numParts) {
    BatchPart whole = new BatchPart();
    batches.forEach(
        step, (block, rows, from, to) -> whole.pieces.add(new Piece(block, rows, from, to)));
    if (numParts == 1) {
      return List.of(whole);
    }
    return whole.seemsUniform() ? whole.splitByRows(numParts) : whole.splitByWork(numParts);
  }

  /**
   * One-hot and dense rows all have the same length, so measuring each would only hold up the
   * cores.
   */
  private boolean seemsUniform() {
    return pieces.stream()
            .flatMapToInt(
                piece -> IntStream.range(piece.from, piece.to).limit(PROBED_ROWS).map(piece::work))
            .distinct()
            .count()
        == 1;
  }

  private List<BatchPart> splitByRows(int numParts) {
    List<BatchPart> parts = Stream.generate(BatchPart::new).limit(numParts).toList();
    int size = (numRows() - 1) / numParts + 1;
    int done = 0;
    for (Piece piece : pieces) {
      for (int from = piece.from, to; from < piece.to; from = to) {
        to = from + Math.min(piece.to - from, size - done % size);
        parts.get(done / size).pieces.add(new Piece(piece.block, piece.rows, from, to));
        done += to - from;
      }
    }
    return parts;
  }

  private List<BatchPart> splitByWork(int numParts) {
    List<BatchPart> parts = Stream.generate(BatchPart::new).limit(numParts).toList();
    long remaining = pieces.stream().mapToLong(Piece::work).sum();
    long room = 0;
    int part = -1;
    for (Piece piece : pieces) {
      for (int to = piece.from; to < piece.to; ) {
        if (room < piece.work(to) / 2) {
          room = remaining / (numParts - ++part);
        }
        int from = to;
        do {
          int work = piece.work(to++);
          room -= work;
          remaining -= work;
        } while (to < piece.to && room >= piece.work(to) / 2);
        parts.get(part).pieces.add(new Piece(piece.block, piece.rows, from, to));
      }
    }
    return parts;
  }

  public int numRows() {
    return pieces.stream().mapToInt(piece -> piece.to - piece.from).sum();
  }

  public void forEach(BatchStream.RowsConsumer consumer) {
    for (Piece piece : pieces) {
      consumer.accept(piece.block, piece.rows, piece.from, piece.to);
    }
  }
}
