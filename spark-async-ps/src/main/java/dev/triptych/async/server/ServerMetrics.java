package dev.triptych.async.server;

import com.codahale.metrics.CachedGauge;
import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.Histogram;
import com.codahale.metrics.LockFreeExponentiallyDecayingReservoir;
import com.codahale.metrics.Meter;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.Snapshot;
import com.codahale.metrics.Timer;
import com.codahale.metrics.UniformReservoir;
import com.codahale.metrics.WeightedSnapshot;
import com.codahale.metrics.WeightedSnapshot.WeightedSample;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.core.training.StalenessHistogram;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * The metrics of one server in a Dropwizard registry: Spark's own, or that of a stand-alone
 * process. Thread-safe.
 *
 * <table>
 * <caption>Names</caption>
 * <tr><td>{@code pushTime}, {@code pullTime}, {@code controlTime}</td><td>timers: how many, how
 *     often, and how long from a request's arrival to its answer; a parked pull's wait counts
 * </td></tr>
 * <tr><td>{@code bytesReceived}, {@code bytesSent}</td><td>meters of payload</td></tr>
 * <tr><td>{@code malformed}, {@code failed}</td><td>counters: bytes that were no request, requests
 *     that failed</td></tr>
 * <tr><td>{@code shards}, {@code queueDepth}, {@code parkedPulls}</td><td>gauges: now</td></tr>
 * <tr><td>{@code updates}, {@code duplicates}, {@code fenced}, {@code maxClockGap}</td><td>gauges
 *     over the shards that are here now: the largest, sums, the largest</td></tr>
 * <tr><td>{@code staleness}</td><td>histogram of all gradients applied in those shards</td></tr>
 * </table>
 */
final class ServerMetrics {
  private static final long MAX_AGE_MILLIS = 500;

  final Meter bytesReceived;
  final Counter malformed;
  final Counter failed;
  private final Meter bytesSent;
  private final MetricRegistry registry;
  private final Timer pushTime;
  private final Timer pullTime;
  private final Timer controlTime;

  // Several gauges are read at a time, and the shards are asked once.
  private final Gauge<List<ShardStatus>> statuses;

  /** Registers all metrics. */
  ServerMetrics(MetricRegistry registry, ParameterServer server) {
    this.registry = registry;
    statuses =
        new CachedGauge<>(MAX_AGE_MILLIS, TimeUnit.MILLISECONDS) {
          @Override
          protected List<ShardStatus> loadValue() {
            return server.statuses();
          }
        };
    pushTime = registry.register("pushTime", timer());
    pullTime = registry.register("pullTime", timer());
    controlTime = registry.register("controlTime", timer());
    bytesReceived = registry.meter("bytesReceived");
    bytesSent = registry.meter("bytesSent");
    malformed = registry.counter("malformed");
    failed = registry.counter("failed");
    registry.registerGauge("shards", server::numShards);
    registry.registerGauge("queueDepth", server::queueDepth);
    registry.registerGauge("parkedPulls", () -> sum(ShardStatus::numParked));
    registry.registerGauge("updates", () -> max(ShardStatus::version));
    registry.registerGauge("duplicates", () -> sum(ShardStatus::numDuplicates));
    registry.registerGauge("fenced", () -> sum(ShardStatus::numFenced));
    registry.registerGauge("maxClockGap", () -> max(ShardStatus::maxClockGap));
    registry.register("staleness", new Staleness());
  }

  /** Where they are registered. */
  MetricRegistry registry() {
    return registry;
  }

  /** A request has come in; the time ends when it is answered. */
  Timer.Context arrived(Request request) {
    Timer timer =
        request instanceof Request.Push
            ? pushTime
            : request instanceof Request.Pull ? pullTime : controlTime;
    return timer.time();
  }

  /** Counts an answer, and ends the time of its request. */
  void answered(Timer.Context time, long numBytes) {
    bytesSent.mark(numBytes);
    time.stop();
  }

  private long sum(ToLongFunction<ShardStatus> number) {
    return statuses.getValue().stream().mapToLong(number).sum();
  }

  private long max(ToLongFunction<ShardStatus> number) {
    return statuses.getValue().stream().mapToLong(number).max().orElse(0);
  }

  private static Timer timer() {
    return new Timer(LockFreeExponentiallyDecayingReservoir.builder().build());
  }

  /** The exact staleness counts of the shards that are here now, as a Dropwizard histogram. */
  final class Staleness extends Histogram {
    private Staleness() {
      super(new UniformReservoir(1)); // It stays empty: the shards count.
    }

    StalenessHistogram exact() {
      StalenessHistogram all = new StalenessHistogram();
      statuses.getValue().forEach(status -> all.addAll(status.staleness()));
      return all;
    }

    @Override
    public long getCount() {
      return exact().total();
    }

    @Override
    public Snapshot getSnapshot() {
      long[] counts = exact().counts();
      return new WeightedSnapshot(
          IntStream.range(0, counts.length)
              .filter(delay -> counts[delay] > 0)
              .mapToObj(delay -> new WeightedSample(delay, counts[delay]))
              .toList());
    }
  }
}
