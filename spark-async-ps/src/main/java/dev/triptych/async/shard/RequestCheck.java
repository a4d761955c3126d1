package dev.triptych.async.shard;

import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Answer.Rejected;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Request.FromWorker;
import dev.triptych.async.protocol.Request.Hello;
import dev.triptych.async.protocol.Request.Pull;
import dev.triptych.async.protocol.Request.Push;
import org.jspecify.annotations.Nullable;

/** Says what is wrong with a request, in one line that names its worker. */
final class RequestCheck {
  private RequestCheck() {}

  /** Why a shard cannot serve a worker's request, or null if it can. */
  static @Nullable Rejected refusalOf(FromWorker request, WorkerTable workers, Shard shard) {
    long next = workers.nextSequence(request.worker());
    if (request instanceof Hello hello && hello.skippedClocks() > Long.MAX_VALUE / 2) {
      return Rejected.invalid(
          "worker %d cannot have skipped %d clocks"
              .formatted(hello.worker(), hello.skippedClocks()));
    }
    if (request instanceof Pull pull) {
      if (!pull.selection().fits(shard.length())) {
        return Rejected.invalid(badKeys(pull.worker(), shard.length()));
      }
      return pull.clock() < 0 || pull.clock() > next
          ? outOfOrder(
              "worker %d asked for clock %d, expected %d", pull.worker(), pull.clock(), next)
          : null;
    }
    if (request instanceof Push push) {
      String flaw = flawOf(push, workers, shard);
      if (flaw != null) {
        return Rejected.invalid(flaw);
      }
      return push.sequence() > next
          ? outOfOrder("worker %d pushed %d, expected %d", push.worker(), push.sequence(), next)
          : null;
    }
    return null;
  }

  static Rejected outOfOrder(String format, Object... words) {
    return new Rejected(Reason.OUT_OF_ORDER, format.formatted(words));
  }

  private static @Nullable String flawOf(Push push, WorkerTable workers, Shard shard) {
    int worker = push.worker();
    int length = shard.length();
    int numValues = push.gradient().values().length;
    if (!push.gradient().fits(length)) {
      return push.gradient().selection().isAll()
          ? "the gradient of worker %d has %d values, the slice %d"
              .formatted(worker, numValues, length)
          : "the positions of worker %d's gradient must ascend below %d".formatted(worker, length);
    }
    if (push.next() != null && !push.next().fits(length)) {
      return badKeys(worker, length);
    }
    if (push.sequence() < 0 || push.versionRead() < 0 || push.versionRead() > shard.version()) {
      return "worker %d pushes sequence %d computed from version %d at version %d"
          .formatted(worker, push.sequence(), push.versionRead(), shard.version());
    }
    if (push.numExamples() < 1) {
      return "worker %d pushes a mini-batch of %d examples".formatted(worker, push.numExamples());
    }
    return workers.isNext(push)
            && push.gradient().selection().isLastPull()
            && !workers.hasPulled(worker, numValues)
        ? "worker %d pushes %d values of step %d at the keys of a pull that it did not make"
            .formatted(worker, numValues, push.sequence())
        : null;
  }

  private static String badKeys(int worker, int length) {
    return "the keys that worker %d asks for must ascend below %d".formatted(worker, length);
  }

  /** Names the first value of a gradient that is not {@linkplain Gradient#isFinite finite}. */
  static String infiniteValueOf(Push push) {
    double[] values = push.gradient().values();
    int[] positions = push.gradient().positions();
    int k = 0;
    while (k < values.length - 1 && Gradient.isFinite(values[k])) {
      k++;
    }
    return "gradient %d of worker %d is %s at position %d of the slice"
        .formatted(push.sequence(), push.worker(), values[k], positions == null ? k : positions[k]);
  }
}
