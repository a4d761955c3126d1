package dev.triptych.async.client;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Answer.Rejected;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Message;
import dev.triptych.async.protocol.Message.ShardId;
import dev.triptych.async.protocol.Message.ShardRequest;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.async.server.ParameterServer;
import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.TransportException.ConnectionLostException;
import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.spark.util.ThreadUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A run's shards on their servers. A call survives lost connections: the same bytes are sent again
 * until an answer comes or the bound is over, which is safe since every request of the protocol may
 * be repeated.
 *
 * <p>Where shards may move, the run's driver is asked where they are whenever a server does not
 * have one any more, is lost or says nothing for long, and the request goes there. Thread-safe.
 */
public final class ShardCalls implements Shards {
  private static final Logger LOG = LoggerFactory.getLogger(ShardCalls.class);
  private static final long FIRST_PAUSE_MILLIS = 20;
  private static final long SILENCE_MILLIS = 1000;
  private static final Duration MAX_DRIVER_WAIT = Duration.ofSeconds(2);
  private static final ScheduledExecutorService WATCHES =
      ThreadUtils.newDaemonSingleThreadScheduledExecutor("triptych-call-watches");

  private final Endpoint endpoint;
  private final RunLocation run;
  private final Duration maxWait;
  private final boolean callsLocally;
  private final long longestPauseMillis;
  private volatile List<Address> servers;
  private @Nullable CompletableFuture<Void> asking;

  /**
   * @param maxWait bound of every call
   */
  public ShardCalls(Endpoint endpoint, RunLocation run, Duration maxWait) {
    this(endpoint, run, maxWait, false);
  }

  /**
   * Creates calls that may bypass the sockets.
   *
   * @param callsLocally whether servers in this process get requests as objects. Their keys must
   *     then never change. Values other than float64 must be rounded already and never change
   *     either, and the caller rounds the weights that it pulls
   */
  public ShardCalls(Endpoint endpoint, RunLocation run, Duration maxWait, boolean callsLocally) {
    this.callsLocally = callsLocally;
    this.endpoint = endpoint;
    this.run = run;
    this.maxWait = maxWait;
    this.longestPauseMillis = run.driver() == null ? 1000 : 100;
    this.servers = run.servers();
  }

  /**
   * A request as it is sent, perhaps several times.
   *
   * @param request null unless its server was in this process
   * @param deadline of {@link System#nanoTime}
   */
  private record Sending(
      int shard,
      @Nullable ShardRequest request,
      Supplier<ByteBuffer> bytes,
      String what,
      long deadline) {
    long nanosLeft() {
      return deadline - System.nanoTime();
    }
  }

  @Override
  public CompletableFuture<Answer> ask(int shard, Request request, String what) {
    ShardId id = new ShardId(run.run(), shard);
    String label = what + " on shard " + shard;
    long deadline = System.nanoTime() + maxWait.toNanos();
    Sending sending;
    if (callsLocally && ParameterServer.inThisProcess(servers.get(shard)) != null) {
      ShardRequest copy = withOwnValues(request).to(id);
      sending = new Sending(shard, copy, () -> Message.encode(copy), label, deadline);
    } else {
      ByteBuffer bytes = Message.encode(request.to(id));
      sending = new Sending(shard, null, () -> bytes, label, deadline);
    }
    CompletableFuture<Answer> result = new CompletableFuture<>();
    send(sending, result, FIRST_PAUSE_MILLIS);
    return result;
  }

  /** The worker reuses the array of an unrounded gradient, and a shard may keep it. */
  private static Request withOwnValues(Request request) {
    if (request instanceof Request.Push push
        && push.gradient().selection().format() == ValueFormat.FLOAT64) {
      Gradient sent = push.gradient();
      return push.with(new Gradient(sent.selection(), sent.values().clone(), sent.numComputed()));
    }
    return request;
  }

  private CompletableFuture<Answer> call(Address server, Sending sending) {
    Duration left = Duration.ofNanos(Math.max(1, sending.nanosLeft()));
    ShardRequest request = sending.request();
    ParameterServer local = ParameterServer.inThisProcess(server);
    return request == null || local == null
        ? endpoint.call(server, sending.what(), sending.bytes().get(), left, Answer::decode)
        : local.call(request).orTimeout(left.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * @param pauseMillis before the next sending, if this one is lost; doubles every time
   */
  private void send(Sending sending, CompletableFuture<Answer> result, long pauseMillis) {
    Address server = servers.get(sending.shard());
    CompletableFuture<Answer> sent = call(server, sending);
    if (run.driver() != null) {
      giveUpWhenReplaced(sent, sending.shard(), server);
    }
    CompletableFuture<Answer> unused =
        sent.whenComplete(
            (answer, failure) -> {
              if (answer != null && !(answer instanceof Rejected)) {
                result.complete(answer);
              } else if (mayAskAgain(answer, failure)
                  && !endpoint.isClosed()
                  && sending.nanosLeft() > TimeUnit.MILLISECONDS.toNanos(pauseMillis)) {
                LOG.info(
                    "{}: {}; trying again",
                    sending.what(),
                    failure == null ? answer : failure.getMessage());
                long next = Math.min(2 * pauseMillis, longestPauseMillis);
                CompletableFuture.delayedExecutor(pauseMillis, TimeUnit.MILLISECONDS)
                    .execute(() -> locate(result, () -> send(sending, result, next)));
              } else {
                result.completeExceptionally(failed(sending, server, answer, failure));
              }
            });
  }

  private boolean mayAskAgain(@Nullable Answer answer, @Nullable Throwable failure) {
    boolean mayMove = run.driver() != null;
    if (answer instanceof Rejected rejected) {
      return switch (rejected.reason()) {
        case SUPERSEDED, NOT_PRIMARY, LEAVING -> true;
        case UNKNOWN_RUN -> mayMove;
        case FENCED, OUT_OF_ORDER, INVALID -> false;
      };
    }
    return failure instanceof ConnectionLostException
        || (mayMove && failure instanceof RemoteFailureException);
  }

  private ParameterServerException failed(
      Sending sending, Address server, @Nullable Answer answer, @Nullable Throwable failure) {
    if (failure instanceof ParameterServerException known) {
      return known;
    } else if (failure instanceof TimeoutException) {
      return new ParameterServerException(
          "%s: no answer from %s within %d ms"
              .formatted(sending.what(), server, maxWait.toMillis()),
          failure);
    }
    return answer instanceof Rejected rejected
        ? new ParameterServerException(
            "%s at %s was refused: %s".formatted(sending.what(), server, rejected.message()),
            rejected.reason())
        : new ParameterServerException(
            sending.what() + ": " + (failure == null ? "no answer" : failure.getMessage()),
            failure);
  }

  /** A server that says nothing for long may have been replaced, and is not waited for then. */
  private void giveUpWhenReplaced(CompletableFuture<Answer> sent, int shard, Address server) {
    Runnable look =
        () -> {
          if (!servers.get(shard).equals(server)) {
            String why = server + " is unresponsive and was replaced";
            sent.complete(new Rejected(Reason.NOT_PRIMARY, why));
          }
        };
    Future<?> watch =
        WATCHES.scheduleWithFixedDelay(
            () -> locate(sent, look), SILENCE_MILLIS, SILENCE_MILLIS, TimeUnit.MILLISECONDS);
    CompletableFuture<Answer> unused = sent.whenComplete((done, lost) -> watch.cancel(false));
  }

  /** Learns where the shards are, then goes on; if the run is lost, whoever waits is told so. */
  private void locate(CompletableFuture<Answer> waiting, Runnable next) {
    CompletableFuture<Void> unused =
        locate()
            .whenComplete(
                (located, lost) -> {
                  if (lost == null) {
                    next.run();
                  } else {
                    waiting.completeExceptionally(lost);
                  }
                });
  }

  /**
   * One question at a time; who comes meanwhile gets the same answer.
   *
   * @return fails with a {@link ParameterServerException} if the run is lost, not if the driver
   *     does not answer
   */
  private CompletableFuture<Void> locate() {
    Address driver = run.driver();
    if (driver == null) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> mine = new CompletableFuture<>();
    synchronized (this) {
      if (asking != null) {
        return asking;
      }
      asking = mine;
    }
    ShardRequest question = new Request.Locate().to(new ShardId(run.run(), 0));
    CompletableFuture<Answer> unused =
        ParameterServer.askOnce(endpoint, driver, question, MAX_DRIVER_WAIT)
            .whenComplete(
                (answer, failure) -> {
                  synchronized (this) {
                    asking = null;
                  }
                  if (answer instanceof Answer.Places places) {
                    servers = places.servers().stream().map(Address::parse).toList();
                  } else if (answer instanceof Rejected lost) {
                    mine.completeExceptionally(
                        new ParameterServerException(lost.message(), lost.reason()));
                  } else {
                    LOG.info(
                        "could not get shard locations from the driver: {}",
                        String.valueOf(failure));
                  }
                  mine.complete(null);
                });
    return mine;
  }
}
