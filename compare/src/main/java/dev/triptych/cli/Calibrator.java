package dev.triptych.cli;

import static java.util.stream.Collectors.groupingBy;

import dev.triptych.core.model.Model;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.virtual.Calibration;
import dev.triptych.core.virtual.Calibration.Correction;
import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.VirtualCluster;
import dev.triptych.report.Breakdown;
import dev.triptych.report.RunsFile;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Question;
import dev.triptych.report.RunsFile.Run;
import dev.triptych.report.RunsFile.Worker;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Derives each plan's {@link Correction} from real runs, so that simulating them would take as long
 * as they did.
 *
 * @param costs of the cluster that the runs were made on
 * @param measuresMessages false if the runs' messages were not those of the simulated cluster
 */
record Calibrator(RunsFile file, Model model, Costs costs, boolean measuresMessages) {
  private static final String TREE = Calibration.sync("tree");
  private static final String ALL_REDUCE = Calibration.sync("all-reduce");
  private static final Costs.Software NO_SOFTWARE = new Costs.Software(0, 0, 0, 0, 0, 0);

  /**
   * How the messages of a run depend on its local work.
   *
   * @param suffix of its plan's name in a calibration
   * @param pulled the share of a parameter server's bytes that are weights
   * @param agreements empty all-reduces before each sum
   */
  private record Traffic(String suffix, double pulled, int agreements) {
    static final Traffic OF_WORKERS = new Traffic("", 0.5, 0);

    /** Replicas pull float32 and push int8, and first agree on the rows to send. */
    static final Traffic OF_REPLICAS = new Traffic(LocalSteps.COSTS_SUFFIX, 0.8, 1);

    static Traffic of(Run run) {
      return run.settings().containsKey(LocalSteps.CORES) ? OF_REPLICAS : OF_WORKERS;
    }
  }

  /** Returns null if no run had a core for each worker and no artificial delays. */
  @Nullable Calibration calibration() {
    Map<String, Correction> plans = new HashMap<>();
    file.runs().stream()
        .filter(this::isUsable)
        .collect(groupingBy(run -> plan(run) + Traffic.of(run).suffix))
        .forEach((plan, runs) -> plans.put(plan, median(runs.stream().map(this::of).toList())));
    // The aggregations differ in their messages alone.
    Correction sync = plans.getOrDefault(ALL_REDUCE, plans.get(TREE));
    if (sync != null) {
      Correction other = new Correction(sync.gradient(), 1, sync.step(), sync.start());
      List.of(TREE, ALL_REDUCE).forEach(plan -> plans.putIfAbsent(plan, other));
    }
    return plans.isEmpty() || !ModelFamily.of(model).isSimulated()
        ? null
        : new Calibration(model.numParameters(), plans);
  }

  private boolean isUsable(Run run) {
    Integer cores = Objects.requireNonNull(file.environment()).cores();
    return cores != null
        && run.workers().size() >= 2
        && run.workers().size() * coresPerWorker(run) <= cores
        && run.slowdown() == null
        && !run.diverged()
        && !run.mode().equals("mllib")
        && run.settings().getOrDefault("transport", "socket").equals("socket")
        && isOfOwnPlan(run)
        && last(run).updates() > 0;
  }

  /** A refinement has no timeline, so beside whole fits the same optimizer stands in. */
  private boolean isOfOwnPlan(Run run) {
    return Question.of(run) == Question.SAME_OPTIMIZER
        ? file.fits() != null && !run.mode().equals("sync")
        : run.trace().stream()
            .noneMatch(point -> Phase.REFINEMENT.optionName().equals(point.phase()));
  }

  private static int coresPerWorker(Run run) {
    return Integer.parseInt(run.settings().getOrDefault(LocalSteps.CORES, "1"));
  }

  private static String plan(Run run) {
    if (!run.mode().equals("sync")) {
      return run.mode();
    }
    return run.settings().containsKey("parallelism")
        ? Calibration.MODEL_PARALLEL
        : Calibration.sync(run.settings().getOrDefault("aggregation", "tree"));
  }

  private Correction of(Run run) {
    int numWorkers = run.workers().size();
    double steps =
        (double) Objects.requireNonNull(run.updates())
            / (run.mode().equals(Calibration.ASYNC) ? numWorkers : 1);
    double gradients = mean(run, Worker::computeSeconds);
    double values =
        (double) file.data().nonzeros() / numWorkers / coresPerWorker(run)
            + (plan(run).equals(Calibration.MODEL_PARALLEL) ? file.data().rows() : 0);
    double expected =
        costs.compute().batch() * mean(run, Worker::batches)
            + costs.compute().value() * last(run).epochs() * values * model.parametersPerFeature();

    double bytes = Objects.requireNonNullElse(run.bytesSent(), 0L) / steps;
    Costs.Network link =
        Measurement.hasNetwork(costs) ? costs.network() : Measurement.noNetwork(numWorkers);
    double network = steps * messages(run, new Costs(costs.compute(), NO_SOFTWARE, link), bytes);
    double software = steps * messages(run, costs.with(link), bytes) - network;
    Breakdown spent = Breakdown.of(run, null);
    double communication = spent.communicating() + spent.scheduling();
    // Behind a slow network, the rest of the communication is lost in the noise.
    boolean isVisible = measuresMessages && software > 0 && 2 * network < communication;
    double factor = isVisible ? (communication - network) / software : 1;

    double explained = gradients + (measuresMessages ? network + factor * software : communication);
    double rest = Math.max(0, run.trainSeconds() - explained);
    double start = Math.min(rest, start(run));
    return new Correction(
        expected > 0 ? gradients / expected : 1, factor, (rest - start) / steps, start);
  }

  /** Returns the simulated seconds of one step's messages; {@code bytes} is for all workers. */
  private static double messages(Run run, Costs costs, double bytes) {
    int numWorkers = run.workers().size();
    String plan = plan(run);
    Costs.Software software = costs.software();
    Costs.Network network = costs.network();
    double values = bytes / numWorkers / Double.BYTES;
    if (plan.equals(Calibration.ASYNC)) {
      // All pulls cross the server's link.
      return software.push()
          + software.value() * values / 2
          + 2 * network.latency()
          + Traffic.of(run).pulled * bytes / network.bandwidth();
    } else if (plan.equals(Calibration.GOSSIP)) {
      return software.gossip()
          + software.value() * values
          + network.latency()
          + bytes / numWorkers / network.bandwidth();
    }
    VirtualCluster cluster =
        new VirtualCluster(costs, plan, Stragglers.none(), numWorkers, 1, 0, 1);
    if (plan.equals(TREE)) {
      return cluster.job((int) (values / 2), (int) (values / 2)) / 1e9;
    }
    int length = (int) (values * numWorkers / 2 / (numWorkers - 1));
    return (Traffic.of(run).agreements * cluster.allReduce(0) + cluster.allReduce(length)) / 1e9;
  }

  /** Extends the line through the first and the last point after the start back to epoch 0. */
  private static double start(Run run) {
    Point first =
        run.trace().stream().filter(point -> point.updates() > 0).findFirst().orElseThrow();
    double epochs = last(run).epochs() - first.epochs();
    double perEpoch = (last(run).seconds() - first.seconds()) / epochs;
    return epochs > 0 ? Math.max(0, first.seconds() - perEpoch * first.epochs()) : 0;
  }

  private static Point last(Run run) {
    return run.trace().get(run.trace().size() - 1);
  }

  private static double mean(Run run, ToDoubleFunction<Worker> value) {
    return run.workers().stream().mapToDouble(value).average().orElseThrow();
  }

  private static Correction median(List<Correction> all) {
    return new Correction(
        median(all, Correction::gradient),
        median(all, Correction::messages),
        median(all, Correction::step),
        median(all, Correction::start));
  }

  private static double median(List<Correction> all, ToDoubleFunction<Correction> field) {
    double[] sorted = all.stream().mapToDouble(field).sorted().toArray();
    double median = (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    // As in costs.yaml, so that the file repeats a simulation exactly.
    return new BigDecimal(median).round(new MathContext(3)).doubleValue();
  }
}
