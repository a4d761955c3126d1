package dev.triptych.sync;

import dev.triptych.spark.allreduce.RingAllReduce;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.Desk.Question;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Receives weights from long-running tasks on the driver. They come in pieces, so that neither a
 * message's limit nor {@code spark.driver.maxResultSize} bounds the model, and the driver holds one
 * copy. Thread-safe.
 */
final class WeightUpload {
  private static final int PIECE = 1 << 17;

  private final int length;
  private double @Nullable [] weights;

  @SuppressWarnings("ArrayRecordComponent")
  record Piece(int first, double[] values) implements Question<Question.Noted> {}

  WeightUpload(int length) {
    this.length = length;
  }

  /** Sends the values from..to as the weights that begin at {@code first}; called in a task. */
  static void send(
      StayingTask task, RingAllReduce ring, double[] values, int from, int to, int first) {
    for (int next = from, end; next < to; next = end) {
      end = next + Math.min(PIECE, to - next);
      Question.Noted unused =
          task.ask(
              ring,
              "the weights",
              new Piece(first + (next - from), Arrays.copyOfRange(values, next, end)));
    }
  }

  void serve(Desk desk) {
    desk.answer(Piece.class, this::receive);
  }

  private synchronized CompletableFuture<Question.Noted> receive(Piece piece) {
    weights = weights == null ? new double[length] : weights;
    System.arraycopy(piece.values, 0, weights, piece.first, piece.values.length);
    return CompletableFuture.completedFuture(new Question.Noted());
  }

  /** Returns null until a task has sent any. The next upload overwrites them. */
  synchronized double @Nullable [] weights() {
    return weights;
  }
}
