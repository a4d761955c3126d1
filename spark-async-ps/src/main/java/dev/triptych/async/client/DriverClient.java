package dev.triptych.async.client;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.SnapshotSummary;
import dev.triptych.async.protocol.RangePartition;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Interleaving;
import dev.triptych.spark.transport.Endpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What a driver asks the servers of its run: opens it, watches it, takes its snapshots, closes it.
 * Tasks that evaluate the run read its snapshots in the same way. Blocks within the bound; failures
 * are {@link ParameterServerException}s. Thread-safe.
 */
public final class DriverClient {

  /** Keys in one message: 1 MB of keys, 2 MB of weights. */
  public static final int MAX_KEYS = 1 << 18;

  private final Shards shards;
  private final RangePartition partition;
  private final @Nullable Interleaving order;

  /** Asks shards that hold the weights in this order, or with null in their own. */
  public DriverClient(Shards shards, RangePartition partition, @Nullable Interleaving order) {
    this.order = order;
    this.shards = shards;
    this.partition = partition;
  }

  /**
   * @param maxWait bound of every call
   */
  public DriverClient(Endpoint endpoint, RunLocation run, Duration maxWait) {
    this(Shards.remote(endpoint, run, maxWait), run.partition(), run.order());
  }

  /**
   * Opens every shard with its slice.
   *
   * @param whole the settings of a single shard with all weights
   */
  public void open(ShardSettings whole) throws InterruptedException {
    InitialWeights placed =
        order == null ? whole.initialWeights() : order.apply(whole.initialWeights());
    askAll(
        shard -> {
          int length = partition.length(shard);
          return new Request.OpenRun(
              whole.with(length, placed.slice(partition.start(shard), length)));
        },
        Answer.Done.class,
        "opening the run");
  }

  /** How every shard stands. */
  public List<ShardStatus> status() throws InterruptedException {
    return askAll(shard -> new Request.Status(), Answer.Status.class, "status").stream()
        .map(Answer.Status::status)
        .toList();
  }

  /**
   * Every shard keeps its slice as it is now; then what all shards have kept, without the weights.
   *
   * @param version the first of interest
   * @param numPenalized parameters 0 to this count in the squared norms
   * @return one for each version that every shard has kept, ascending; bytes and squared norms are
   *     sums over the shards
   */
  public List<SnapshotSummary> keepAndList(long version, int numPenalized)
      throws InterruptedException {
    Map<Long, List<SnapshotSummary>> byVersion = new TreeMap<>();
    for (Answer.SnapshotList answer :
        askAll(
            shard ->
                new Request.ListSnapshots(
                    version,
                    Math.max(
                        0,
                        Math.min(partition.length(shard), numPenalized - partition.start(shard)))),
            Answer.SnapshotList.class,
            "listing the snapshots")) {
      for (SnapshotSummary slice : answer.snapshots()) {
        byVersion.computeIfAbsent(slice.version(), v -> new ArrayList<>()).add(slice);
      }
    }
    return byVersion.values().stream()
        .filter(slices -> slices.size() == partition.numShards())
        .map(DriverClient::joined)
        .toList();
  }

  private static SnapshotSummary joined(List<SnapshotSummary> slices) {
    SnapshotSummary first = slices.get(0);
    return new SnapshotSummary(
        first.version(),
        first.nanos(),
        first.numExamples(),
        slices.stream().mapToLong(SnapshotSummary::bytes).sum(),
        first.maxStaleness(),
        slices.stream().mapToDouble(SnapshotSummary::squaredNorm).sum(),
        slices.stream().mapToDouble(SnapshotSummary::absoluteNorm).sum());
  }

  /** All weights as they are now. While workers push, shards may be at different versions. */
  public double[] weights() throws InterruptedException {
    return weights(Request.FetchWeights.NOW);
  }

  /**
   * All weights of a version that every shard has kept.
   *
   * @throws ParameterServerException if one has not
   */
  public double[] weights(long version) throws InterruptedException {
    int length = partition.numParameters();
    // Pieces of the live weights would be of different versions.
    return order == null && (length <= MAX_KEYS || version == Request.FetchWeights.NOW)
        ? fetch(version, null, length)
        : inPieces(version, length, (from, to) -> IntStream.range(from, to).toArray());
  }

  /**
   * Some weights of a version that every shard has kept.
   *
   * @param keys ascending parameter numbers
   * @return in the order of the keys
   */
  public double[] weights(long version, int[] keys) throws InterruptedException {
    return inPieces(version, keys.length, (from, to) -> Arrays.copyOfRange(keys, from, to));
  }

  private double[] inPieces(long version, int count, BiFunction<Integer, Integer, int[]> keys)
      throws InterruptedException {
    double[] weights = new double[count];
    for (int from = 0; from < count; ) {
      int[] some = keys.apply(from, from + Math.min(count - from, MAX_KEYS));
      double[] piece;
      if (order == null) {
        piece = fetch(version, some, some.length);
      } else {
        Interleaving.Order sorted = order.order(some);
        piece = new double[some.length];
        sorted.scatter(fetch(version, sorted.positions(), some.length), piece);
      }
      System.arraycopy(piece, 0, weights, from, piece.length);
      from += piece.length;
    }
    return weights;
  }

  private double[] fetch(long version, int @Nullable [] keys, int count)
      throws InterruptedException {
    KeysByShard byShard = new KeysByShard(partition, keys);
    List<Answer.Weights> slices =
        askAll(
            shard -> new Request.FetchWeights(version, byShard.selection(shard)),
            Answer.Weights.class,
            "fetching the weights");
    double[] weights = new double[count];
    for (int shard = 0; shard < slices.size(); shard++) {
      byShard.collect(shard, slices.get(shard).values(), weights);
    }
    return weights;
  }

  /** Forgets the run everywhere. */
  public void close() throws InterruptedException {
    tell(new Request.CloseRun(), "closing the run");
  }

  /**
   * Has every shard carry out a request whose answer is {@link Answer.Done}.
   *
   * @param what names the request in failures
   */
  public void tell(Request request, String what) throws InterruptedException {
    askAll(shard -> request, Answer.Done.class, what);
  }

  /** Asks all shards at once, and returns their answers in order. */
  public <A extends Answer> List<A> askAll(
      IntFunction<Request> request, Class<A> expected, String what) throws InterruptedException {
    return join(shards.askAll(partition.numShards(), request, expected, what));
  }

  /** Asks one shard. */
  public <A extends Answer> A ask(int shard, Request request, Class<A> expected, String what)
      throws InterruptedException {
    return join(shards.ask(shard, request, expected, what));
  }

  /** Waits for a client's future; its own bound ends the wait. */
  public static <A> A join(CompletableFuture<A> future) throws InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new ParameterServerException(String.valueOf(e.getMessage()), e.getCause());
    }
  }
}
