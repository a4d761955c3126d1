package dev.triptych.async.client;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Request;
import dev.triptych.spark.transport.Endpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;

/** The shards of a run, to be asked: over the network, or by messages of a simulation. */
public interface Shards {
  /** Returns the shards of a run over sockets; no call takes longer than {@code maxWait}. */
  static Shards remote(Endpoint endpoint, RunLocation run, Duration maxWait) {
    return new ShardCalls(endpoint, run, maxWait, false);
  }

  /**
   * Like {@link #remote}, but servers in this process get requests as objects. Their keys must then
   * never change. Values other than float64 must be rounded already and never change either, and
   * the caller rounds the weights that it pulls.
   */
  static Shards nearest(Endpoint endpoint, RunLocation run, Duration maxWait) {
    return new ShardCalls(endpoint, run, maxWait, true);
  }

  /**
   * Asks one shard, again if need be, until it answers or the bound is over.
   *
   * @param request is turned into bytes before this returns, so what it holds may change afterwards
   * @param what names the request in failures, such as {@code "pull of worker 3 at clock 7"}
   * @return fails with a {@link ParameterServerException}, also when the shard refuses
   */
  CompletableFuture<Answer> ask(int shard, Request request, String what);

  /** Like {@link #ask(int, Request, String)}; an answer of another class is a failure. */
  default <A extends Answer> CompletableFuture<A> ask(
      int shard, Request request, Class<A> expected, String what) {
    return ask(shard, request, what)
        .thenApply(
            answer -> {
              if (!expected.isInstance(answer)) {
                throw new ParameterServerException(
                    "%s on shard %d: unexpected answer %s".formatted(what, shard, answer));
              }
              return expected.cast(answer);
            });
  }

  /**
   * Asks all shards at once.
   *
   * @return their answers in order; fails as soon as one shard does
   */
  default <A extends Answer> CompletableFuture<List<A>> askAll(
      int numShards, IntFunction<Request> request, Class<A> expected, String what) {
    CompletableFuture<List<A>> all = new CompletableFuture<>();
    List<CompletableFuture<A>> asked = new ArrayList<>(numShards);
    for (int shard = 0; shard < numShards; shard++) {
      asked.add(ask(shard, request.apply(shard), expected, what));
    }
    AtomicInteger numMissing = new AtomicInteger(numShards);
    for (CompletableFuture<A> one : asked) {
      CompletableFuture<A> unused =
          one.whenComplete(
              (answer, failure) -> {
                if (failure != null) {
                  all.completeExceptionally(failure);
                } else if (numMissing.decrementAndGet() == 0) {
                  all.complete(asked.stream().map(CompletableFuture::join).toList());
                }
              });
    }
    return all;
  }
}
