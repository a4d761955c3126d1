package dev.triptych.async.client;

import dev.triptych.async.api.ServerFunction;
import dev.triptych.async.api.ServerFunctions;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.ShardCut;
import dev.triptych.async.protocol.Answer.SnapshotSummary;
import dev.triptych.async.protocol.RangePartition;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Interleaving;
import dev.triptych.spark.transport.Endpoint;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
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
  private static final int PART_BYTES = 1 << 20;

  /** Keys in one message: 1 MB of keys, 2 MB of weights. */
  private static final int MAX_KEYS = 1 << 18;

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
    this(new ShardCalls(endpoint, run, maxWait), run.partition(), run.order());
  }

  /**
   * Opens every shard.
   *
   * @param settings by length of the slice, with zero or drawn initial weights of all shards
   */
  public void open(IntFunction<ShardSettings> settings) throws InterruptedException {
    open(settings.apply(partition.length(0)).initialWeights(), settings);
  }

  /**
   * Opens every shard with its slice of the initial weights.
   *
   * @param settings by length of the slice; their initial weights are replaced
   */
  public void open(InitialWeights initial, IntFunction<ShardSettings> settings)
      throws InterruptedException {
    InitialWeights placed = order == null ? initial : order.apply(initial);
    all(
        shard -> {
          int length = partition.length(shard);
          ShardSettings own = settings.apply(length);
          return new Request.OpenRun(
              own.withInitialWeights(placed.slice(partition.start(shard), length)));
        },
        Answer.Done.class,
        "opening the run");
  }

  /** Lets the run go on to a larger budget, in examples. */
  public void extend(long budget) throws InterruptedException {
    all(shard -> new Request.ExtendRun(budget), Answer.Done.class, "extending the run");
  }

  /** A worker is dead: nobody waits for it any more until a newer attempt of it comes. */
  public void removeWorker(int worker) throws InterruptedException {
    all(shard -> new Request.RemoveWorker(worker), Answer.Done.class, "removing a worker");
  }

  /** How every shard stands. */
  public List<ShardStatus> status() throws InterruptedException {
    return all(shard -> new Request.Status(), Answer.Status.class, "status").stream()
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
        all(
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

  /** Every shard forgets its snapshots before a version, but for one. */
  public void dropSnapshots(long before, long except) throws InterruptedException {
    all(
        shard -> new Request.DropSnapshots(before, except),
        Answer.Done.class,
        "dropping snapshots");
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

  /** Requests that wait at all shards together. */
  public int queueDepth() throws InterruptedException {
    return all(shard -> new Request.Queue(), Answer.Queued.class, "queue depth").stream()
        .mapToInt(Answer.Queued::requests)
        .sum();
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
        all(
            shard -> new Request.FetchWeights(version, byShard.selection(shard)),
            Answer.Weights.class,
            "fetching the weights");
    double[] weights = new double[count];
    for (int shard = 0; shard < slices.size(); shard++) {
      byShard.collect(shard, slices.get(shard).values(), weights);
    }
    return weights;
  }

  /**
   * Runs a server function on every shard and combines the results in the order of the shards. The
   * shards of a running run may be at different versions meanwhile.
   *
   * @throws ParameterServerException if it failed on a shard or here; says why
   */
  public double[] call(Class<? extends ServerFunction> function, double... numbers)
      throws InterruptedException {
    String name = function.getName();
    List<Answer.FunctionResult> parts =
        all(
            shard -> new Request.CallFunction(partition.start(shard), name, numbers),
            Answer.FunctionResult.class,
            "calling " + name);
    try {
      ServerFunction combining = ServerFunctions.named(name, function.getClassLoader());
      double[] result = parts.get(0).numbers();
      for (Answer.FunctionResult part : parts.subList(1, parts.size())) {
        result = combining.combine(result, part.numbers(), numbers);
      }
      return result;
    } catch (IllegalArgumentException e) {
      throw new ParameterServerException(String.valueOf(e.getMessage()), e);
    }
  }

  /**
   * Opens a shard with a state that was saved; {@link #resume} makes the run go on.
   *
   * @param total bytes of the state
   */
  public void install(int shard, long total, InputStream state)
      throws InterruptedException, IOException {
    for (long offset = 0; offset < total; ) {
      byte[] part = state.readNBytes((int) Math.min(PART_BYTES, total - offset));
      if (part.length == 0) {
        throw new EOFException("the state of shard " + shard + " ends too early");
      }
      Answer unused =
          join(
              shards.ask(
                  shard, new Request.Install(0, offset, total, part), "installing a saved state"));
      offset += part.length;
    }
  }

  /** The installed shards go on, at epoch 1, to this budget in examples. */
  public void resume(long budget) throws InterruptedException {
    all(shard -> new Request.Promote(1), Answer.ReplicaState.class, "resuming the run");
    all(shard -> new Request.ResumeRun(budget), Answer.Done.class, "resuming the run");
  }

  /** Closes the gates of all shards: every worker comes to wait. */
  public void hold() throws InterruptedException {
    all(shard -> new Request.Hold(), Answer.Done.class, "holding the run");
  }

  /** Opens them again. */
  public void release() throws InterruptedException {
    all(shard -> new Request.Release(), Answer.Done.class, "continuing");
  }

  /** How far every worker is at every shard. */
  public List<ShardCut> cut() throws InterruptedException {
    return all(shard -> new Request.Cut(), Answer.Cut.class, "looking at the cut").stream()
        .map(Answer.Cut::cut)
        .toList();
  }

  /**
   * Every shard keeps its state under this number.
   *
   * @return the bytes of each
   */
  public List<Long> freeze(long number) throws InterruptedException {
    return all(shard -> new Request.Freeze(number), Answer.Frozen.class, "copying the state")
        .stream()
        .map(Answer.Frozen::total)
        .toList();
  }

  /**
   * Writes the state that a shard has kept.
   *
   * @param number it was kept under
   * @param total its bytes
   */
  public void fetchState(int shard, long number, long total, OutputStream out)
      throws InterruptedException, IOException {
    for (long offset = 0; offset < total; ) {
      Request request = new Request.FetchState(number, offset);
      byte[] part =
          join(shards.ask(shard, request, Answer.StatePart.class, "fetching the state")).part();
      out.write(part);
      offset += part.length;
    }
  }

  /** Forgets the run everywhere. */
  public void close() throws InterruptedException {
    all(shard -> new Request.CloseRun(), Answer.Done.class, "closing the run");
  }

  private <A extends Answer> List<A> all(
      IntFunction<Request> request, Class<A> expected, String what) throws InterruptedException {
    return join(shards.askAll(partition.numShards(), request, expected, what));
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
