package dev.triptych.async.server;

import dev.triptych.spark.transport.RequestHandler.Reply;
import java.nio.ByteBuffer;

/** Takes the answers that nobody waits for: those of a backup. */
enum NoReply implements Reply {
  INSTANCE;

  @Override
  public void success(ByteBuffer response) {}

  @Override
  public void failure(String message) {}
}
