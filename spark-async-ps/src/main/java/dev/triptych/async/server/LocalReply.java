package dev.triptych.async.server;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Message;
import dev.triptych.spark.transport.RequestHandler.Reply;
import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import java.nio.ByteBuffer;
import java.nio.DoubleBuffer;
import java.util.concurrent.CompletableFuture;

/** The answer owed to a worker in this process. */
record LocalReply(CompletableFuture<Answer> future) implements Reply {
  /** Hands over an answer, after copying weights that are a view of the live ones. */
  void success(Answer answer) {
    if (answer instanceof Answer.Weights view && view.values().isReadOnly()) {
      DoubleBuffer values = view.values().duplicate();
      DoubleBuffer copy = DoubleBuffer.allocate(values.remaining()).put(values).flip();
      future.complete(new Answer.Weights(view.progress(), view.version(), copy, view.format()));
    } else {
      future.complete(answer);
    }
  }

  /** Takes an answer that was kept as bytes until the backups had its request. */
  @Override
  public void success(ByteBuffer response) {
    future.complete((Answer) Message.decode(response));
  }

  @Override
  public void failure(String message) {
    future.completeExceptionally(new RemoteFailureException(message));
  }
}
