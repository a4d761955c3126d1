package dev.triptych.async.protocol;

import dev.triptych.core.codec.RecordCodec;
import java.nio.ByteBuffer;

/**
 * What travels between workers, driver and servers: a request to a shard, or an answer. Messages
 * are records; their bytes follow from their components. Immutable.
 */
public sealed interface Message permits Message.ShardRequest, Answer {
  /** First byte of every message. */
  byte VERSION = 8;

  /** The message as bytes, ready to send. */
  static ByteBuffer encode(Message message) {
    return MessageParts.CODEC.encode(new MessageParts.Frame(VERSION, message));
  }

  /** Bytes of {@link #encode}. */
  static long length(Message message) {
    return MessageParts.CODEC.length(new MessageParts.Frame(VERSION, message));
  }

  /** How a record is written that is no message, but holds what messages hold. */
  @SuppressWarnings("unchecked")
  static <T> RecordCodec<T> codecOf(Class<? extends T> type) {
    return (RecordCodec<T>) MessageParts.CODECS.get(type);
  }

  /**
   * The message in {@code bytes}, all of it, copied out of the buffer.
   *
   * @throws IllegalArgumentException if the bytes are no message; nothing large was allocated then
   */
  static Message decode(ByteBuffer bytes) {
    if (bytes.hasRemaining() && bytes.get(bytes.position()) != VERSION) {
      throw new IllegalArgumentException(
          "protocol version " + bytes.get(bytes.position()) + ", expected " + VERSION);
    }
    return MessageParts.CODEC.decode(bytes).message();
  }

  /**
   * One shard of one run.
   *
   * @param run drawn by the driver
   * @param shard 0-based
   */
  record ShardId(long run, int shard) {
    @Override
    public String toString() {
      return "shard " + shard + " of run " + Long.toHexString(run);
    }
  }

  /**
   * A request on its way to a shard.
   *
   * @param to the shard that is asked
   */
  record ShardRequest(ShardId to, Request request) implements Message {
    /** Like {@link Message#decode}, but refuses an answer. */
    public static ShardRequest decode(ByteBuffer bytes) {
      if (Message.decode(bytes) instanceof ShardRequest request) {
        return request;
      }
      throw new IllegalArgumentException("expected a request, got a response");
    }
  }
}
