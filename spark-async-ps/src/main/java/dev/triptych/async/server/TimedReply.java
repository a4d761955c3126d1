package dev.triptych.async.server;

import com.codahale.metrics.Timer;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Message;
import dev.triptych.async.protocol.Request;
import dev.triptych.spark.transport.RequestHandler.Reply;
import java.nio.ByteBuffer;

/** A reply that tells the metrics how long its request took, from arrival to answer. */
final class TimedReply implements Reply {
  private final Reply reply;
  private final ServerMetrics metrics;
  private final Timer.Context time;

  TimedReply(Reply reply, Request request, ServerMetrics metrics) {
    this.reply = reply;
    this.metrics = metrics;
    // Not the request itself: a parked pull would keep its gradient alive.
    this.time = metrics.arrived(request);
  }

  /** Encodes the answer, unless it stays in this process. */
  void success(Answer answer) {
    if (reply instanceof LocalReply local) {
      metrics.bytesSent.mark(Message.length(answer));
      local.success(answer);
      time.stop();
    } else {
      success(Message.encode(answer));
    }
  }

  @Override
  public void success(ByteBuffer response) {
    int bytes = response.remaining();
    reply.success(response);
    metrics.bytesSent.mark(bytes);
    time.stop();
  }

  @Override
  public void failure(String message) {
    reply.failure(message);
    metrics.failed.inc();
  }
}
