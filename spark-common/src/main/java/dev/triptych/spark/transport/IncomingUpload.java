package dev.triptych.spark.transport;

import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.apache.spark.network.client.StreamCallbackWithID;
import org.jspecify.annotations.Nullable;

/**
 * The serving side of one upload. The answer's first byte says whether the sink has taken all, else
 * the reason follows: Spark itself would send a stack trace, and an upload cannot be refused before
 * its body has come without losing the connection.
 */
final class IncomingUpload implements StreamCallbackWithID {
  private static final byte TAKEN = 0;
  private static final byte REFUSED = 1;

  // Null once the upload is refused.
  private @Nullable ValuesSink sink;
  private String refusal = "";

  IncomingUpload(RequestHandler handler, ByteBuffer header) {
    try {
      sink = handler.upload(header);
    } catch (Exception e) {
      refusal = Listener.messageOf(e);
    }
  }

  @Override
  public String getID() {
    return "upload";
  }

  @Override
  public void onData(String id, ByteBuffer bytes) {
    unlessRefused(open -> open.take(bytes));
  }

  @Override
  public void onComplete(String id) {
    unlessRefused(ValuesSink::complete);
  }

  @Override
  public void onFailure(String id, Throwable cause) {
    unlessRefused(open -> open.failed(cause));
  }

  private void unlessRefused(Consumer<ValuesSink> step) {
    try {
      if (sink != null) {
        step.accept(sink);
      }
    } catch (RuntimeException e) {
      sink = null;
      refusal = Listener.messageOf(e);
    }
  }

  @Override
  public ByteBuffer getCompletionResponse() {
    byte[] reason = refusal.getBytes(StandardCharsets.UTF_8);
    ByteBuffer answer = ByteBuffer.allocate(1 + reason.length);
    return answer.put(sink == null ? REFUSED : TAKEN).put(reason).flip();
  }

  /**
   * Reads an answer.
   *
   * @throws RemoteFailureException if the upload was refused
   */
  static @Nullable Void readAnswer(ByteBuffer answer) {
    if (answer.get() != TAKEN) {
      throw new RemoteFailureException(StandardCharsets.UTF_8.decode(answer).toString());
    }
    return null;
  }
}
