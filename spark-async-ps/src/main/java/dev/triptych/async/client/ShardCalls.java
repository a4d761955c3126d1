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
import java.util.concurrent.Executor;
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
final class ShardCalls implements Shards {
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
  private volatile List<Address> servers;

  // The latest question to the driver.
  private CompletableFuture<?> locating = CompletableFuture.completedFuture(null);

  ShardCalls(Endpoint endpoint, RunLocation run, Duration maxWait, boolean callsLocally) {
    this.endpoint = endpoint;
    this.run = run;
    this.maxWait = maxWait;
    this.callsLocally = callsLocally;
    this.servers = run.servers();
  }

  @Override
  public CompletableFuture<Answer> ask(int shard, Request request, String what) {
    Call call = new Call(shard, request, what + " on shard " + shard);
    call.send();
    return call.result;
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

  /**
   * Learns where the shards are, one question at a time: who comes meanwhile gets the same answer.
   *
   * @return completes with a {@link Rejected} if the run is lost, and never fails
   */
  private synchronized CompletableFuture<?> locate() {
    Address driver = run.driver();
    if (driver != null && locating.isDone()) {
      ShardRequest question = new Request.Locate().to(new ShardId(run.run(), 0));
      locating =
          ParameterServer.askOnce(endpoint, driver, question, MAX_DRIVER_WAIT)
              .handle(
                  (answer, failure) -> {
                    if (answer instanceof Answer.Places places) {
                      servers = places.servers().stream().map(Address::parse).toList();
                    } else if (failure != null) {
                      LOG.info(
                          "could not get shard locations from the driver: {}", failure.toString());
                    }
                    return answer;
                  });
    }
    return locating;
  }

  /** A request as it is sent, perhaps several times. */
  private final class Call {
    private final int shard;
    private final String what;
    private final long deadline = System.nanoTime() + maxWait.toNanos();
    private final boolean mayMove = run.driver() != null;
    private final CompletableFuture<Answer> result = new CompletableFuture<>();
    private final Supplier<ByteBuffer> bytes;

    // Null unless the first server was in this process.
    private final @Nullable ShardRequest object;
    private long pauseMillis = FIRST_PAUSE_MILLIS;

    Call(int shard, Request request, String what) {
      this.shard = shard;
      this.what = what;
      ShardId id = new ShardId(run.run(), shard);
      if (callsLocally && ParameterServer.inThisProcess(servers.get(shard)) != null) {
        ShardRequest copy = withOwnValues(request).to(id);
        object = copy;
        bytes = () -> Message.encode(copy);
      } else {
        ByteBuffer encoded = Message.encode(request.to(id));
        object = null;
        bytes = () -> encoded;
      }
    }

    void send() {
      Address server = servers.get(shard);
      ParameterServer local = ParameterServer.inThisProcess(server);
      long nanosLeft = Math.max(1, deadline - System.nanoTime());
      CompletableFuture<Answer> sent =
          object == null || local == null
              ? endpoint.call(
                  server, what, bytes.get(), Duration.ofNanos(nanosLeft), Answer::decode)
              : local.call(object).orTimeout(nanosLeft, TimeUnit.NANOSECONDS);
      if (mayMove) {
        giveUpWhenReplaced(sent, server);
      }
      var unused = sent.whenComplete((answer, failure) -> answered(server, answer, failure));
    }

    private void answered(Address server, @Nullable Answer answer, @Nullable Throwable failure) {
      if (answer != null && !(answer instanceof Rejected)) {
        result.complete(answer);
      } else if (mayAskAgain(answer, failure)
          && !endpoint.isClosed()
          && deadline - System.nanoTime() > TimeUnit.MILLISECONDS.toNanos(pauseMillis)) {
        LOG.info("{}: {}; trying again", what, failure == null ? answer : failure.getMessage());
        Executor later = CompletableFuture.delayedExecutor(pauseMillis, TimeUnit.MILLISECONDS);
        pauseMillis = Math.min(2 * pauseMillis, mayMove ? 100 : 1000);
        later.execute(() -> afterLocating(this::send));
      } else {
        result.completeExceptionally(failed(server, answer, failure));
      }
    }

    private boolean mayAskAgain(@Nullable Answer answer, @Nullable Throwable failure) {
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
        Address server, @Nullable Answer answer, @Nullable Throwable failure) {
      if (answer instanceof Rejected rejected) {
        return new ParameterServerException(
            "%s at %s was refused: %s".formatted(what, server, rejected.message()),
            rejected.reason());
      }
      String why =
          failure == null || failure instanceof TimeoutException
              ? "no answer from %s within %d ms".formatted(server, maxWait.toMillis())
              : failure.getMessage();
      return new ParameterServerException(what + ": " + why, failure);
    }

    /** A server that says nothing for long may have been replaced, and is not waited for then. */
    private void giveUpWhenReplaced(CompletableFuture<Answer> sent, Address server) {
      Runnable look =
          () -> {
            if (!servers.get(shard).equals(server)) {
              sent.complete(
                  new Rejected(Reason.NOT_PRIMARY, server + " is unresponsive and was replaced"));
            }
          };
      Future<?> watch =
          WATCHES.scheduleWithFixedDelay(
              () -> afterLocating(look), SILENCE_MILLIS, SILENCE_MILLIS, TimeUnit.MILLISECONDS);
      var unused = sent.whenComplete((answer, failure) -> watch.cancel(false));
    }

    /** Goes on once it knows where the shards are, or fails the call if the run is lost. */
    private void afterLocating(Runnable next) {
      var unused =
          locate()
              .thenAccept(
                  located -> {
                    if (located instanceof Rejected lost) {
                      result.completeExceptionally(
                          new ParameterServerException(lost.message(), lost.reason()));
                    } else {
                      next.run();
                    }
                  });
    }
  }
}
