package dev.triptych.async.server;

import com.codahale.metrics.Timer;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Message;
import dev.triptych.spark.transport.RequestHandler.Reply;
import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import java.nio.ByteBuffer;
import java.nio.DoubleBuffer;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Whoever awaits the answer to one request: over a socket, in this process, or nobody. */
interface Caller {
  /** Takes the answers of a backup, and those to the pulls that wait in a restored state. */
  Caller NOBODY = answer -> () -> {};

  /**
   * Encodes or copies an answer, whose weights may be a view of the live ones.
   *
   * @return what sends it, now or later
   */
  Runnable prepare(Answer answer);

  default void answer(Answer answer) {
    prepare(answer).run();
  }

  /** Fails a request that could not be served. */
  default void fail(String message) {}

  /** A caller in another process. It has a timer, since a request would keep its gradient alive. */
  record Remote(Reply reply, ServerMetrics metrics, Timer.Context time) implements Caller {
    private static final Logger LOG = LoggerFactory.getLogger(Caller.class);

    @Override
    public Runnable prepare(Answer answer) {
      ByteBuffer bytes = Message.encode(answer);
      return () -> {
        metrics.answered(time, bytes.remaining());
        send(() -> reply.success(bytes));
      };
    }

    @Override
    public void fail(String message) {
      metrics.failed.inc();
      send(() -> reply.failure(message));
    }

    /** One event can answer many callers, and the others must not miss their answers. */
    private static void send(Runnable sending) {
      try {
        sending.run();
      } catch (RuntimeException e) {
        LOG.warn("a shard could not answer: {}", e.toString());
      }
    }
  }

  /** A caller in this process, which gets the answer as an object. */
  record Local(CompletableFuture<Answer> future, ServerMetrics metrics, Timer.Context time)
      implements Caller {
    @Override
    public Runnable prepare(Answer answer) {
      Answer own = withOwnValues(answer);
      return () -> {
        metrics.answered(time, Message.length(own));
        future.complete(own);
      };
    }

    private static Answer withOwnValues(Answer answer) {
      if (answer instanceof Answer.Weights view && view.values().isReadOnly()) {
        DoubleBuffer values = view.values().duplicate();
        DoubleBuffer copy = DoubleBuffer.allocate(values.remaining()).put(values).flip();
        return new Answer.Weights(view.progress(), view.version(), copy, view.format());
      }
      return answer;
    }

    @Override
    public void fail(String message) {
      metrics.failed.inc();
      future.completeExceptionally(new RemoteFailureException(message));
    }
  }
}
