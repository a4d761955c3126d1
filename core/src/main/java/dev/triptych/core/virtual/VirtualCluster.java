package dev.triptych.core.virtual;

import dev.triptych.core.training.LinkBytes;
import dev.triptych.core.training.LocalWork;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.virtual.Calibration.Correction;
import java.util.Map;

/**
 * Says when things are done on a cluster that is not there: each worker computes by itself, worker
 * i on host i modulo the number of hosts, as Spark spreads tasks; messages between hosts queue at
 * the sender's link and at the receiver's. Times are nanoseconds. The same questions in the same
 * order get the same answers. One thread.
 */
public final class VirtualCluster {
  /**
   * Of a Spark job, one after the other: the task; for its code and for its vector the question
   * where they are, they themselves and the note that they are here, each with an answer; the
   * result.
   */
  public static final int JOB_MESSAGES = 14;

  private final Costs costs;
  private final Correction correction;
  private final Costs.Software software;
  private final boolean[] hasStarted;
  private final Stragglers stragglers;
  private final long seed;
  private final int numWorkers;
  private final int numHosts;
  // By host, those of servers being the last: until when its link is busy.
  private final long[] sending;
  private final long[] receiving;
  private final int coresPerWorker;
  private final LinkBytes traffic = new LinkBytes();

  /**
   * Creates a cluster at time 0.
   *
   * @param plan whose {@link Calibration} applies, if the costs have one
   * @param stragglers who is slowed down besides
   * @param numServers hosts without workers, at least the driver's
   * @param seed of what varies
   */
  public VirtualCluster(
      Costs costs,
      String plan,
      Stragglers stragglers,
      int numWorkers,
      int numServers,
      long seed,
      int coresPerWorker) {
    this.coresPerWorker = coresPerWorker;
    this.costs = costs;
    this.correction =
        costs.calibration() == null
            ? Correction.NONE
            : costs.calibration().plans().getOrDefault(plan, Correction.NONE);
    this.software = costs.software().times(correction.messages());
    this.hasStarted = new boolean[numWorkers];
    this.stragglers = stragglers;
    this.seed = seed;
    this.numWorkers = numWorkers;
    this.numHosts = (numWorkers - 1) / costs.network().workersPerHost() + 1;
    this.sending = new long[numHosts + numServers];
    this.receiving = new long[numHosts + numServers];
  }

  /** Returns the cluster of a run. A replica has a host to itself, and its own calibration. */
  public static VirtualCluster of(Costs costs, String plan, RunSettings run, int numServers) {
    LocalWork local = run.steps().local();
    Costs.Network network = costs.network();
    return new VirtualCluster(
        costs.with(
            new Costs.Network(
                network.latency(), network.bandwidth(), local.perHost(network.workersPerHost()))),
        local.costsName(plan),
        run.stragglers(),
        run.numWorkers(),
        numServers,
        run.seed(),
        run.steps().cores());
  }

  /** Returns the costs of the plan's messages. */
  public Costs.Software software() {
    return software;
  }

  /**
   * Returns how long one step of a worker takes, with {@code count} mini-batches.
   *
   * @param first number of the first
   * @param share examples of one of them / examples of the worker
   * @param numValues in one of them, as {@link Costs.Compute} counts them
   */
  public long computing(int worker, long first, int count, double share, double numValues) {
    Costs.Compute each = costs.compute();
    double seconds =
        correction.gradient() * (each.batch() + each.value() * numValues / coresPerWorker);
    long total = nanos(correction.step() + (hasStarted[worker] ? 0 : correction.start()));
    hasStarted[worker] = true;
    for (long step = first; step < first + count; step++) {
      long usual = nanos(seconds * each.scatter().factor(seed, worker, step));
      total += stragglers.totalNanos(worker, step, share, usual);
    }
    return total;
  }

  /**
   * When a message is there.
   *
   * @param from worker, or {@link #server}
   * @param to worker, or {@link #server}
   * @param now when it leaves; never before the one of the last call
   */
  public long arrival(int from, int to, long numBytes, long now) {
    int source = host(from);
    int target = host(to);
    if (source == target) {
      return now;
    }
    count(source, target, numBytes);
    long length = nanos(numBytes / costs.network().bandwidth());
    long begins = Math.max(now, sending[source]);
    sending[source] = begins + length;
    long comes = Math.max(begins + nanos(costs.network().latency()), receiving[target]);
    receiving[target] = comes + length;
    return comes + length;
  }

  /** Returns the time of a message without payload. */
  public long latency() {
    return nanos(costs.network().latency());
  }

  /** The place of a server; the driver is number 0. */
  public static int server(int number) {
    return -1 - number;
  }

  int host(int party) {
    return party < 0 ? numHosts - 1 - party : party % numHosts;
  }

  /**
   * How long a Spark job takes besides its workers' computing: the driver sends a vector, which the
   * hosts pass on, and gets one from every task.
   *
   * @param numShared values that it sends
   * @param length values of each result
   */
  public long job(int numShared, int length) {
    Costs.Network network = costs.network();
    double bytes = Double.BYTES * ((double) numShared + (double) length * numWorkers);
    return nanos(
        software.job()
            + JOB_MESSAGES * network.latency()
            + bytes / network.bandwidth()
            + software.value() * ((double) numShared + (double) length * numWorkers));
  }

  /**
   * How long an all-reduce takes from when the last worker is there: 2(N−1) hops round the ring,
   * each with one part of N.
   */
  public long allReduce(int length) {
    int numHops = 2 * (numWorkers - 1);
    Costs.Network network = costs.network();
    double values = (double) length / numWorkers;
    double perHost = Double.BYTES * Math.ceil((double) numWorkers / numHosts);
    double hop =
        software.hop()
            + values * software.value()
            + (numHosts == 1 ? 0 : network.latency() + perHost * values / network.bandwidth());
    for (int host = 0; numHosts > 1 && host < numHosts; host++) {
      count(host, (host + 1) % numHosts, Math.round(numHops * perHost * values));
    }
    return nanos(numHops * hop);
  }

  /** Counts the traffic of a {@link #job} that is a step of training. */
  public void countJob(int numShared, int length) {
    int driver = host(server(0));
    for (int worker = 0; worker < numWorkers; worker++) {
      count(driver, host(worker), worker < numHosts ? (long) Double.BYTES * numShared : 0);
      count(host(worker), driver, (long) Double.BYTES * length);
    }
  }

  private void count(int source, int target, long numBytes) {
    traffic.add(String.valueOf(source), String.valueOf(target), numBytes);
  }

  /** Returns the {@linkplain LinkBytes#counters counters} of the traffic between hosts so far. */
  public Map<String, Long> counters() {
    return traffic.counters(String.valueOf(host(server(0))));
  }

  /** Seconds in nanoseconds. */
  public static long nanos(double seconds) {
    return Math.round(seconds * 1e9);
  }
}
