package dev.triptych.cli;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.AsyncTrainer;
import dev.triptych.async.train.Deployment;
import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.Costs.Scatter;
import dev.triptych.core.virtual.VirtualCluster;
import dev.triptych.datasets.SyntheticSpec;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.train.GossipGraph;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.gossip.train.GossipTrainer;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncSettings.Aggregation;
import dev.triptych.sync.SyncTrainer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.spark.api.java.JavaSparkContext;
import org.jspecify.annotations.Nullable;

/**
 * Finds out what things cost where Spark runs: trains problems so small that all their time is that
 * of messages, in each mode, and one large enough to tell what a number in a message costs. Between
 * two messages workers sleep, so that threads have to wake up as they do when gradients take their
 * time. That sleep, and what the network takes, which is measured by itself, are taken off.
 */
final class Measurement {
  /** As measured on a machine with 2 cores; the network is that of one room. */
  static final Costs USUAL =
      new Costs(
          new Costs.Compute(2e-7, 3e-9, Scatter.NONE),
          new Costs.Software(2e-2, 7e-5, 6e-4, 1.4e-4, 3.5e-5, 8e-9),
          new Costs.Network(1e-4, 1.25e9, 1));

  private static final String SMALL = "synthetic:clicklog,features=64,nonzeros=8,rows=";
  private static final String LARGE = "synthetic:clicklog,features=200000,nonzeros=8,rows=";
  private static final int ROWS_PER_WORKER = 64;

  /** Of the turns that all ways to train take: the last ones. */
  private static final int COUNTED = 3;

  private static final int JOBS = 10;
  private static final int STEPS = 100;
  private static final double PAUSE = 2e-3;
  private static final int MINI_BATCHES = 10_000;
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);

  private final JavaSparkContext spark;
  private final int numWorkers;
  private final double minSeconds;
  private final Costs.Network network;

  private Measurement(
      JavaSparkContext spark, int numWorkers, double minSeconds, Costs.Network network) {
    this.spark = spark;
    this.numWorkers = numWorkers;
    this.minSeconds = minSeconds;
    this.network = network;
  }

  /**
   * Measures with all workers at once. Where all of them are on the driver's host, the network is a
   * usual one.
   *
   * @param hosts where each of at least 2 workers is
   * @param minSeconds that it shall take, for JVMs that have just started
   */
  static Costs costs(JavaSparkContext spark, List<String> hosts, double minSeconds)
      throws IOException {
    int numWorkers = hosts.size();
    Costs.@Nullable Network found = NetworkProbe.run(spark, hosts);
    Costs.Network none = noNetwork(numWorkers);
    return new Measurement(spark, numWorkers, minSeconds, found == null ? none : found)
        .costs()
        .with(found == null ? USUAL.network() : found);
  }

  /** Returns the measured network between these hosts, or the usual one if there is none. */
  static Costs.Network network(JavaSparkContext spark, List<String> hosts) throws IOException {
    return Objects.requireNonNullElse(NetworkProbe.run(spark, hosts), USUAL.network());
  }

  /** Returns false if the costs were measured on a single host. */
  static boolean hasNetwork(Costs costs) {
    return !costs.network().equals(USUAL.network());
  }

  static Costs.Network noNetwork(int numWorkers) {
    return new Costs.Network(0, Double.MAX_VALUE, numWorkers);
  }

  private Costs costs() {
    TrainingData small = data(SMALL, numWorkers);
    TrainingData large = data(LARGE, numWorkers);
    TrainingData ofOne = data(SMALL, 1);
    List<Way> ways =
        List.of(
            new Way(sync(Aggregation.TREE), small, JOBS, PAUSE),
            new Way(sync(Aggregation.ALL_REDUCE), small, STEPS, PAUSE),
            new Way(sync(Aggregation.ALL_REDUCE), large, JOBS, PAUSE),
            new Way(Measurement::async, ofOne, STEPS, PAUSE),
            new Way(Measurement::async, small, STEPS, 0),
            new Way(Measurement::gossip, small, STEPS, PAUSE));
    try {
      List<double[]> turns = new ArrayList<>();
      long began = System.nanoTime();
      do {
        turns.add(ways.stream().mapToDouble(Way::secondsPerStep).toArray());
      } while (turns.size() < 2 || System.nanoTime() - began < minSeconds * 1e9);
      int numHops = 2 * (numWorkers - 1);
      double job = median(turns, 0);
      double ring = median(turns, 1);
      double largeRing = median(turns, 2);
      double roundTrip = median(turns, 3);
      double push = median(turns, 4) / numWorkers;
      double round = median(turns, 5);
      double value = (largeRing - ring) / (numHops * (double) large.numFeatures() / numWorkers);
      double latency = network.latency();
      return new Costs(
          compute(small),
          new Costs.Software(
              Math.max(0, job - VirtualCluster.JOB_MESSAGES * latency),
              Math.max(0, ring / numHops - latency),
              Math.max(0, roundTrip - 2 * latency),
              Math.min(push, roundTrip / 2),
              Math.max(0, round - latency),
              Math.max(0, value - Double.BYTES / network.bandwidth())),
          network);
    } finally {
      List.of(small, large, ofOne).forEach(TrainingData::unpersist);
    }
  }

  private TrainingData data(String spec, int workers) {
    SyntheticSpec all = SyntheticSpec.parse(spec + ROWS_PER_WORKER * workers);
    return DataLoader.generate(
        spark,
        all.generator(),
        all.rows(),
        0,
        LoadOptions.of(workers, 1, new LogisticLoss().labelKind()));
  }

  /** Trains once, as told. */
  private interface Training {
    TrainingRun run(Objective objective, TrainingData data, RunSettings run);
  }

  /**
   * A way to train, with mini-batches of one example.
   *
   * @param pause seconds that a worker sleeps in each step
   */
  private record Way(Training training, TrainingData data, int steps, double pause) {
    /** Besides the pause. */
    double secondsPerStep() {
      Objective objective =
          new Objective(new LinearModel(new LogisticLoss(), data.numFeatures(), false), 0);
      RunSettings run =
          new RunSettings(
              data.numWorkers(),
              Budget.of((double) steps / ROWS_PER_WORKER, 4),
              new Steps(1, StepSize.constant(1e-3), new Sgd()),
              1,
              Stragglers.of(VirtualCluster.nanos(pause), false, Map.of(), 1),
              MAX_WAIT);
      return Math.max(0, training.run(objective, data, run).trainSeconds() / steps - pause);
    }
  }

  private static double median(List<double[]> turns, int way) {
    // Never the first one, in which JVMs load classes.
    List<double[]> last = turns.subList(Math.max(1, turns.size() - COUNTED), turns.size());
    return last.stream().mapToDouble(turn -> turn[way]).sorted().toArray()[last.size() / 2];
  }

  private static Training sync(Aggregation how) {
    return (objective, data, run) ->
        new SyncTrainer()
            .train(
                objective,
                data,
                new SyncSettings(run, SyncSettings.Algorithm.SGD).with(how).withoutWeights(),
                ProgressListener.SILENT);
  }

  private static TrainingRun async(Objective objective, TrainingData data, RunSettings run) {
    AsyncSettings settings = AsyncSettings.of(run, 1, Deployment.DRIVER, Consistency.asp());
    return new AsyncTrainer().train(objective, data, settings, ProgressListener.SILENT);
  }

  private static TrainingRun gossip(Objective objective, TrainingData data, RunSettings run) {
    GossipGraph ring = GossipGraph.of("ring", run.numWorkers(), null);
    GossipSettings settings =
        new GossipSettings(run, ring, GossipAlgorithms.byName("dpsgd"), false);
    return new GossipTrainer().train(objective, data, settings, ProgressListener.SILENT);
  }

  /** Of the fastest worker: those that share a core disturb each other. */
  private static Costs.Compute compute(TrainingData data) {
    return data.blocks().map(Measurement::timed).collect().stream()
        .map(seconds -> new Costs.Compute(seconds[0], seconds[1], Scatter.NONE))
        .min(Comparator.comparingDouble(Costs.Compute::value))
        .orElseThrow();
  }

  /** Seconds of a mini-batch besides its values, and for each of these. */
  private static double[] timed(ExampleBlock block) {
    double one = secondsPerBatch(block, 1);
    double all = secondsPerBatch(block, block.numRows());
    double values = (double) block.numStored() / block.numRows();
    double value = Math.max(0, (all - one) / (values * (block.numRows() - 1)));
    return new double[] {Math.max(0, one - value * values), value};
  }

  private static double secondsPerBatch(ExampleBlock block, int size) {
    Objective objective =
        new Objective(new LinearModel(new LogisticLoss(), block.numFeatures(), false), 0);
    BatchStream batches = new BatchStream(BlockSource.of(block), size, 1, 0);
    double[] weights = new double[block.numFeatures()];
    double[] gradient = new double[block.numFeatures()];
    long fastest = Long.MAX_VALUE;
    for (int k = 0; k < MINI_BATCHES; k++) {
      long began = System.nanoTime();
      objective.batchGradient(batches, k, 1, weights, gradient);
      fastest = Math.min(fastest, System.nanoTime() - began);
    }
    return fastest / 1e9;
  }
}
