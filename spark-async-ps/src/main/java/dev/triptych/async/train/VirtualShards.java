package dev.triptych.async.train;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Message;
import dev.triptych.async.protocol.Message.ShardId;
import dev.triptych.async.protocol.Message.ShardRequest;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.shard.ShardMachine;
import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.VirtualCluster;
import dev.triptych.core.virtual.VirtualTime;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The parameter servers of a simulation, which each take one message after the other. A shard
 * shares the host of the worker with its number if the plan places it in the executors, and
 * otherwise has its own, the driver's being the first. Backups only cost their messages.
 */
final class VirtualShards {
  private final VirtualCluster cluster;
  private final VirtualTime time;
  private final boolean areOnExecutors;
  private final boolean haveBackups;
  private final List<ShardMachine<Consumer<Answer>>> shards = new ArrayList<>();
  private final long[] busyUntil;

  VirtualShards(AsyncSettings settings, VirtualCluster cluster, VirtualTime time) {
    this.cluster = cluster;
    this.time = time;
    areOnExecutors = settings.placement().deployment() == Deployment.EXECUTORS;
    haveBackups = areOnExecutors && settings.durability().automaticBackups();
    busyUntil = new long[settings.placement().shards()];
  }

  /** What the driver asks happens between two events. */
  CompletableFuture<Answer> askAtOnce(int shard, Request request) {
    if (request instanceof Request.OpenRun open) {
      shards.add(new ShardMachine<>(open.settings()));
      return CompletableFuture.completedFuture(new Answer.Done());
    } else if (request instanceof Request.Question question) {
      return CompletableFuture.completedFuture(shards.get(shard).answer(question));
    }
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    take(shard, (Request.Event) request, 0, answer::complete);
    return answer;
  }

  /** Sends a worker's request; the result completes when the answer is back. */
  CompletableFuture<Answer> ask(int worker, int shard, Request request) {
    CompletableFuture<Answer> future = new CompletableFuture<>();
    ByteBuffer bytes = encode(shard, request);
    send(
        worker,
        place(shard),
        bytes,
        () ->
            serve(
                shard,
                bytes,
                reply ->
                    send(
                        place(shard),
                        worker,
                        reply,
                        () -> future.complete((Answer) Message.decode(reply)))));
    return future;
  }

  private int place(int shard) {
    return areOnExecutors ? shard : VirtualCluster.server(shard);
  }

  private static ByteBuffer encode(int shard, Request request) {
    return Message.encode(request.to(new ShardId(0, shard)));
  }

  private void send(int from, int to, ByteBuffer bytes, Runnable arrived) {
    Costs.Software software = cluster.software();
    long sent = time.now() + VirtualCluster.nanos((software.push() - software.apply()) / 2);
    time.at(cluster.arrival(from, to, bytes.remaining(), sent), arrived);
  }

  /** Takes a message when those before it are done, and replies once the backup has it. */
  private void serve(int shard, ByteBuffer bytes, Consumer<ByteBuffer> reply) {
    Costs.Software software = cluster.software();
    int numBytes = bytes.remaining();
    double seconds = software.apply() + software.value() * numBytes / Double.BYTES;
    busyUntil[shard] = Math.max(time.now(), busyUntil[shard]) + VirtualCluster.nanos(seconds);
    time.at(
        busyUntil[shard],
        () -> {
          Request.Event event = (Request.Event) ((ShardRequest) Message.decode(bytes)).request();
          long backedUp = haveBackups ? backUp(shard, event) : 0;
          take(
              shard,
              event,
              numBytes,
              answer -> {
                ByteBuffer encoded = Message.encode(answer);
                if (backedUp <= time.now()) {
                  reply.accept(encoded);
                } else {
                  time.at(backedUp, () -> reply.accept(encoded));
                }
              });
        });
  }

  /** Returns when the next host has acknowledged an event. */
  private long backUp(int shard, Request.Event event) {
    long arrived =
        cluster.arrival(shard, shard + 1, encode(shard, event.exact()).remaining(), time.now());
    return arrived + cluster.latency() + VirtualCluster.nanos(cluster.software().push());
  }

  private void take(int shard, Request.Event event, int numBytes, Consumer<Answer> reply) {
    shards
        .get(shard)
        .take(event, numBytes, reply, time.now())
        .forEach(each -> each.to().accept(each.answer()));
  }
}
