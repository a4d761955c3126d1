package dev.triptych.async.server;

import dev.triptych.async.api.ServerFunctions;
import dev.triptych.async.api.Slice;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.ShardId;
import dev.triptych.async.shard.ShardMachine;
import dev.triptych.spark.transport.RequestHandler.Reply;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers what changes nothing at a shard: how it stands, what it has kept. Owner's thread. */
final class ShardQuestions {
  private static final Logger LOG = LoggerFactory.getLogger(ShardQuestions.class);

  private final ShardId id;
  private final ShardMachine<Reply> machine;
  private final Supplier<ShardState.Parts> copy;
  private long frozenNumber;
  private ShardState.@Nullable Parts frozen;

  /**
   * @param copy the shard's state as it is now
   */
  ShardQuestions(ShardId id, ShardMachine<Reply> machine, Supplier<ShardState.Parts> copy) {
    this.id = id;
    this.machine = machine;
    this.copy = copy;
  }

  Answer answer(Request.Question question) {
    if (question instanceof Request.CallFunction call) {
      return call(call);
    } else if (question instanceof Request.Freeze freeze) {
      return freeze(freeze);
    } else if (question instanceof Request.FetchState fetch) {
      return fetchState(fetch);
    }
    return machine.answer(question);
  }

  private Answer call(Request.CallFunction request) {
    Slice slice = Slice.of(request.first(), machine.slice());
    try {
      return new Answer.FunctionResult(
          ServerFunctions.run(request.function(), slice, request.numbers()));
    } catch (IllegalArgumentException e) {
      LOG.warn("{}: {}", id, e.getMessage());
      return Answer.Rejected.invalid(id + ": " + e.getMessage());
    }
  }

  private Answer freeze(Request.Freeze freeze) {
    if (frozen == null || frozenNumber != freeze.number()) {
      frozen = copy.get();
      frozenNumber = freeze.number();
    }
    return new Answer.Frozen(frozen.total());
  }

  /** The last part is given once. */
  private Answer fetchState(Request.FetchState fetch) {
    ShardState.Parts kept = frozen;
    byte[] part = kept == null || frozenNumber != fetch.number() ? null : kept.part(fetch.offset());
    if (kept == null || part == null) {
      return Answer.Rejected.invalid("no state " + fetch.number() + " is kept here");
    }
    if (fetch.offset() + part.length >= kept.total()) {
      frozen = null;
    }
    return new Answer.StatePart(part);
  }
}
