package dev.triptych.core.plan;

import static dev.triptych.core.plan.Choice.text;
import static dev.triptych.core.plan.StepPlan.pick;

import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.SmoothedAdaGrad;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.MergeRule;
import dev.triptych.core.training.Steps;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The steps of replicas, each of which is a sequential run on its own rows between two exchanges.
 *
 * @param gain multiplies the local step size
 * @param serverGain multiplies the mean change that a server applies
 * @param sentShare of the weights in one message
 * @param fusedSteps see {@link LocalSteps}
 */
public record ReplicaPlan(
    Replicas replicas,
    Choice<Optimizer> optimizer,
    Choice<Integer> batchSize,
    Choice<Double> stepSize,
    Choice<StepSize.Schedule> schedule,
    Choice<Integer> numSteps,
    double gain,
    double serverGain,
    boolean isSparse,
    double sentShare,
    int fusedSteps,
    Choice<MergeRule> merge,
    long numRows)
    implements StepPlan {
  /** Synchronous replicas average their optimizers' state in one exchange of this many. */
  public static final int EXCHANGES_PER_STATE = 8;

  /** Gossip between replicas: local steps, and then an average with one peer. */
  public static final String GOSSIP_ALGORITHM = "dpsgd-atc";

  public static final String TOPOLOGY = "one-peer-exponential";

  private static final double MIN_BATCH = 4;

  /** A mini-batch's rows take this many times as long as the model's own overhead of a step. */
  private static final double ROWS_PER_OVERHEAD = 3;

  /** In all epochs, however large that overhead is. */
  private static final double MIN_COSTLY_STEPS = 80;

  /** In each epoch. With fewer averages, the copies of fused steps drift apart. */
  private static final double AVERAGES_PER_CORE = 4;

  static ReplicaPlan of(
      Replicas replicas,
      Safeguards safeguards,
      Request.StepSettings savedSteps,
      Workload work,
      double epochs) {
    int count = replicas.count().value();
    int cores = replicas.cores().value();
    DataSummary data = work.data();
    ReplicaRequest.Saved saved = Objects.requireNonNull(safeguards.request().replicas()).saved();
    double rows = (double) data.numRows() / count;
    FlexibleSteps rules =
        Objects.requireNonNullElseGet(work.family().steps(safeguards), ConvexLocalSteps::new);
    Request.StepSettings given = safeguards.request().steps();
    Double set = given.stepSize();
    Choice<Double> stepSize = pick(set, savedSteps.stepSize(), () -> rules.stepSize(work));
    Choice<Integer> batch;
    Choice<Integer> numSteps;
    double gain;
    Choice<MergeRule> merge;
    if (saved != null && savedSteps.batchSize() != null) {
      batch = new Choice<>(savedSteps.batchSize(), Planner.RESUMED);
      numSteps = new Choice<>(saved.numSteps(), Planner.RESUMED);
      gain = saved.gain();
      merge = new Choice<>(saved.merge(), Planner.RESUMED);
    } else {
      double repaying = ROWS_PER_OVERHEAD * rules.stepOverheadInRows();
      double least =
          Math.min(
              Math.max(rules.localStepsPerEpoch(), StepPlan.MIN_STEPS / epochs),
              Math.max(rows / repaying, MIN_COSTLY_STEPS / epochs));
      double share = rules.localBatchShare(count);
      double ample =
          Math.max(
              repaying, share * replicas.costs().ampleBatch(cores, work.objective().hasPenalty()));
      double steps = Math.max(1, Math.min(Math.max(least, rows / ample), rows / MIN_BATCH));
      Method.Family mode = safeguards.request().stepMethod().family();
      double affordable = replicas.costs().inMode(mode).affordableExchanges(count, cores);
      double perEpoch =
          Math.max(
              Math.rint(affordable / rules.relativeExchangeCost()),
              rules.minExchanges(mode, count));
      double most = perEpoch / Math.min(1, epochs);
      double exchanges = Math.floor(Math.min(steps, most));
      int each = (int) Math.round(steps / exchanges);
      batch =
          new Choice<>(
              (int) Math.max(1, Math.ceil(rows / exchanges / each)),
              rows / ample <= least
                  ? "an epoch needs enough steps"
                  : share < 1
                      ? "the replicas share one mini-batch, so that an epoch keeps its steps"
                      : "computing outweighs the overhead of a step");
      if (given.batchSize() != null && !given.batchSize().equals(batch.value())) {
        // The exchanges stay about as frequent.
        steps = Math.max(1, rows / given.batchSize());
        exchanges = Math.floor(Math.min(steps, most));
        each = (int) Math.round(steps / exchanges);
      }
      numSteps =
          Choice.of(each, "%.0f per epoch, from the time of computing and sending", exchanges);
      double size = set != null ? set : rules.stepSize(work).value();
      gain = rules.localGain(work, size, mode, count);
      int batchSize = Objects.requireNonNullElse(given.batchSize(), batch.value());
      double common = rules.commonSquares(work, size) / exchanges / Math.pow(batchSize, 2);
      merge = merge(rules, mode, count, common);
    }
    if (given.batchSize() != null) {
      batch = new Choice<>(given.batchSize(), Choice.SET);
    }
    boolean isSparse =
        work.family().obstacleToSparse() == null
            && ReplicaCosts.isSparse(data.numRows(), data.numStored(), data.numFeatures());
    Method.Family family = replicas.costs().family();
    boolean sendsAll = !isSparse || work.objective().hasPenalty() || family.isAdaptiveGossip();
    double rowsPerMessage =
        (double) batch.value() * numSteps.value() * (family.isSync() ? count : 1);
    double rowsPerStep = rules.smoothingDivisor(gain, count) * batch.value();
    Choice<Optimizer> optimizer =
        pick(
            null,
            savedSteps.optimizer(),
            () -> rules.optimizer(work, stepSize.value(), rowsPerStep, 1));
    boolean canFuse =
        rules.canFuseSteps()
            && isSparse
            && !work.objective().hasPenalty()
            && optimizer.value() instanceof SmoothedAdaGrad;
    return new ReplicaPlan(
        replicas,
        optimizer,
        batch,
        stepSize,
        pick(
            given.schedule(),
            savedSteps.schedule(),
            () -> new Choice<>(StepSize.Schedule.CONSTANT, "")),
        numSteps,
        gain,
        family.usesServers() && !merge.value().hasVelocity() ? rules.serverGain(count) : 1,
        isSparse,
        sendsAll
            ? 1
            : sentShare(
                touchedShare(work, replicas.costs(), rowsPerMessage),
                replicas.handOverArrays(safeguards.request())),
        canFuse ? fusedSteps(replicas, data, batch.value(), numSteps.value()) : 0,
        merge,
        data.numRows());
  }

  private static Choice<MergeRule> merge(
      FlexibleSteps rules, Method.Family mode, int count, double commonSquares) {
    // The common term stands in for the rows of the other replicas.
    MergeRule rule =
        new MergeRule(
            rules.outerMomentum(mode, count),
            rules.outerStepSize(mode, count),
            (1 - 1.0 / count) * commonSquares);
    return new Choice<>(
        rule,
        rule.hasVelocity() ? "averaging shortens each change" : "so few replicas need no momentum");
  }

  /**
   * Returns the mini-batches between two averages of the cores' copies, or 0 if there are too few.
   */
  private static int fusedSteps(Replicas replicas, DataSummary data, int batchSize, int numSteps) {
    int count = replicas.count().value();
    int cores = replicas.cores().value();
    double stepsPerEpoch = (double) data.numRows() / count / batchSize;
    double perRound =
        cores == 1 ? 1 : Math.ceil(AVERAGES_PER_CORE * cores * numSteps / stepsPerEpoch - 0.1);
    return perRound <= numSteps ? (int) Math.ceil(numSteps / Math.max(1, perRound)) : 0;
  }

  /** Within a process, finding most of the weights takes longer than copying all of them. */
  private static double sentShare(double touched, boolean handsOver) {
    return handsOver && touched > 0.5 ? 1 : touched;
  }

  private static double touchedShare(Workload work, ReplicaCosts costs, double numRows) {
    FeatureStatistics features = work.data().features();
    ReplicaCosts.TouchedFeatures counted = costs.touched();
    if (features == null && counted != null && !counted.counts().isEmpty()) {
      // A sample of a few thousand rows misses a long tail.
      return counted.share(
          numRows / (double) costs.numRows(), costs.numStored(), costs.numFeatures());
    }
    double touched =
        features == null || features.numFeatures() == 0
            ? Messages.touchedFeatures(work.sample(), numRows)
            : IntStream.range(0, features.numFeatures())
                .mapToDouble(
                    j ->
                        1
                            - Math.pow(
                                1 - (double) features.count(j) / (double) features.numRows(),
                                numRows))
                .sum();
    return Math.min(1, touched / work.data().numFeatures());
  }

  @Override
  public int count() {
    return replicas.count().value();
  }

  @Override
  public @Nullable Choice<Boolean> sparseMessages() {
    return replicas.costs().family().usesServers()
        ? new Choice<>(false, "replicas choose their own keys")
        : null;
  }

  /** A server applies the replicas' changes one by one. */
  @Override
  public Steps outer() {
    return new LocalSteps(
            steps(),
            numSteps.value(),
            replicas.cores().value(),
            gain,
            isSparse,
            sentShare < 1,
            fusedSteps,
            merge.value(),
            ModelFamily.REPLICAS)
        .outer(replicas.costs().family().usesServers() ? serverGain / count() : 1);
  }

  @Override
  public boolean outgrowsDriverLink(Request request, Workload work, Resources resources) {
    return replicas.costs().spreadsServers(count());
  }

  @Override
  public String name(Method method) {
    return method.family().isAdaptiveGossip()
        ? "gossip, " + GOSSIP_ALGORITHM + " on " + TOPOLOGY
        : method.name();
  }

  @Override
  public String noun() {
    return "replica";
  }

  @Override
  public String gains() {
    return (gain == 1 ? "" : ", times " + Choice.number(gain) + " in local steps")
        + (serverGain == 1 ? "" : " and " + Choice.number(serverGain) + " on the server");
  }

  @Override
  public List<Decision> layoutLines() {
    int cores = replicas.cores().value();
    List<Decision> lines =
        List.of(
            replicas.count().line("Replicas", text("%d", count())),
            replicas.cores().line("Cores", text("%d per replica", cores)),
            new Decision(
                "Updates",
                "after every row, in float32"
                    + (cores == 1
                        ? ""
                        : text(
                            "; the cores average their copies every %,d %s",
                            fusedSteps, fusedSteps == 1 ? "step" : "steps")),
                "a row uses few of the features"));
    Resources resources = replicas.costs().resources();
    return Stream.concat(
            lines.stream().limit(fusedSteps > 0 ? 3 : 2),
            resources.speeds().lines(replicas.shares(), resources.numExecutors()).stream())
        .toList();
  }

  /** Returns the payload that all processes together send in an epoch of training. */
  double bytesPerEpoch() {
    ReplicaCosts costs = replicas.costs();
    double exchanges = (double) numRows / count() / batchSize.value() / numSteps.value();
    double share = sentShare + (costs.family().isSync() ? 1.0 / EXCHANGES_PER_STATE : 0);
    return exchanges * costs.copiesSent(count()) * share * costs.numWeights() * Float.BYTES;
  }

  private Decision mergeLine() {
    MergeRule rule = merge.value();
    return merge.line(
        "Merge",
        "the mean change"
            + (rule.stepSize() == 1 ? "" : " times " + Choice.number(rule.stepSize()))
            + (rule.momentum() == 0 ? "" : ", momentum " + Choice.number(rule.momentum()))
            + (rule.commonSquares() == 0 ? "" : ", equalized steps on rare features"));
  }

  @Override
  public List<Decision> exchangeLines() {
    ReplicaCosts costs = replicas.costs();
    List<Decision> lines =
        List.of(
            mergeLine(),
            numSteps.line(
                "Exchange",
                text("every %,d %s", numSteps.value(), numSteps.value() == 1 ? "step" : "steps")),
            new Decision(
                "Traffic",
                text("about %s MB per epoch", megabytes(bytesPerEpoch())),
                costs.copiesSent(count()) == 0
                    ? "one process"
                    : text(
                        "%s, %.0f%% of the weights per message, %slinks of %s Gbit/s",
                        costs.family().usesServers() ? "int8 pushes and float32 pulls" : "float32",
                        Math.ceil(100 * sentShare),
                        costs.resources().isLinkMeasured() ? "measured " : "",
                        Choice.number(8e-9 * costs.resources().linkBytesPerSecond()))));
    return count() > 1 ? lines : lines.subList(1, lines.size());
  }

  static String megabytes(double bytes) {
    return new BigDecimal(bytes / 1e6, new MathContext(2)).stripTrailingZeros().toPlainString();
  }
}
