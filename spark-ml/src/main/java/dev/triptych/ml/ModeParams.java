package dev.triptych.ml;

import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.RunSettings;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.mixing.MixingRules;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.Parallelism;
import dev.triptych.sync.SyncSettings;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.ml.param.BooleanParam;
import org.apache.spark.ml.param.DoubleParam;
import org.apache.spark.ml.param.IntParam;
import org.apache.spark.ml.param.LongParam;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.param.ParamValidators;

/**
 * What our estimators have beyond MLlib's: the mode, and what belongs to it. Names and meanings are
 * those of the command line's options. Each call makes a new {@code Param}; Spark compares them by
 * owner and name.
 *
 * @param <E> the estimator, returned by every setter
 */
public interface ModeParams<E> extends ValidationParams<E> {
  /**
   * Sets the defaults; every estimator's constructor calls this.
   *
   * @param planned MLlib's params that the plan chooses for this model, besides the usual ones
   */
  static void setDefaults(ModeParams<?> estimator, String... planned) {
    DefaultValues.install(estimator, planned);
    estimator.setDefault(estimator.mode(), "sync");
    estimator.setDefault(estimator.seed(), (long) estimator.getClass().getName().hashCode());
    estimator.setDefault(estimator.consistency(), "asp");
    estimator.setDefault(estimator.deployment(), "auto");
    estimator.setDefault(estimator.tracePoints(), 4);
  }

  /** MLlib's param of that name, as every estimator here has it. */
  int getMaxIter();

  /** MLlib's param of that name; 0 for an estimator that has none. */
  default double getTol() {
    return 0;
  }

  /** {@code sync} (the default), {@code async} or {@code gossip}. */
  default E setMode(String value) {
    return with(mode(), value);
  }

  default String getMode() {
    return getOrDefault(mode());
  }

  default Param<String> mode() {
    return choice(
        "mode",
        "training mode: sync (bulk-synchronous), async (parameter server) or gossip"
            + " (decentralized)",
        List.of("sync", "async", "gossip"));
  }

  /** Number of logical workers; not set: replicas, or at most one worker per task slot. */
  default E setNumWorkers(int value) {
    return with(numWorkers(), value);
  }

  default int getNumWorkers() {
    return (int) getOrDefault(numWorkers());
  }

  default IntParam numWorkers() {
    return new IntParam(
        this,
        "numWorkers",
        "number of logical workers (1 to 100000) that exchange every gradient; if not set, the"
            + " plan chooses replicas, or at most one worker per task slot",
        ParamValidators.inRange(1, RunSettings.MAX_WORKERS));
  }

  /** Copies of the model that take local steps, usually one per executor; not set: planned. */
  default E setNumReplicas(int value) {
    return with(numReplicas(), value);
  }

  default int getNumReplicas() {
    return (int) getOrDefault(numReplicas());
  }

  default IntParam numReplicas() {
    return new IntParam(
        this,
        "numReplicas",
        "number of model replicas (1 to 100000) that take local steps on several cores; if not set, at most one per executor; not used with numWorkers, batchSize or an algorithm of workers",
        ParamValidators.inRange(1, RunSettings.MAX_WORKERS));
  }

  /** Seed of the data order and of everything else that is drawn. */
  default E setSeed(long value) {
    return with(seed(), value);
  }

  default long getSeed() {
    return (long) getOrDefault(seed());
  }

  default LongParam seed() {
    return new LongParam(this, "seed", "random seed");
  }

  /** Algorithm of mode sync; not set: planned. */
  default E setSyncAlgorithm(String value) {
    return with(syncAlgorithm(), value);
  }

  default String getSyncAlgorithm() {
    return getOrDefault(syncAlgorithm());
  }

  default Param<String> syncAlgorithm() {
    return choice(
        "syncAlgorithm",
        "algorithm for sync mode; lbfgs uses maxIter and tol, the others epochs and stepSize; if not set, factorization machines and networks with enough rows use sgd",
        Arrays.stream(SyncSettings.Algorithm.values())
            .map(SyncSettings.Algorithm::optionName)
            .toList());
  }

  /** What the workers of mode sync divide: {@code data} (rows, the default) or {@code model}. */
  default E setSyncParallelism(String value) {
    return with(syncParallelism(), value);
  }

  default String getSyncParallelism() {
    return isDefined(syncParallelism()) ? getOrDefault(syncParallelism()) : "data";
  }

  default Param<String> syncParallelism() {
    return choice(
        "syncParallelism",
        "what sync mode partitions: data (rows; if not set) or model (columns and their weights;"
            + " linear and softmax models only)",
        Arrays.stream(Parallelism.values()).map(Parallelism::optionName).toList());
  }

  /** Returns true in mode sync, unless the params name another algorithm than L-BFGS. */
  default boolean allowsLbfgs() {
    return getMode().equals("sync")
        && (!isDefined(syncAlgorithm()) || getSyncAlgorithm().equals("lbfgs"));
  }

  /** Returns true if the params ask for model parallelism, which only mode sync has. */
  default boolean isModelParallel() {
    return getMode().equals("sync") && getSyncParallelism().equals("model");
  }

  /** How mode sync sums gradients; not set: all-reduce where it is safe, else tree. */
  default E setAggregation(String value) {
    return with(aggregation(), value);
  }

  default String getAggregation() {
    return getOrDefault(aggregation());
  }

  default Param<String> aggregation() {
    return choice(
        "aggregation",
        "gradient aggregation for sync mode; if not set, all-reduce for lbfgs in local mode or"
            + " with one worker, else tree",
        Arrays.stream(Aggregation.values()).map(Aggregation::optionName).toList());
  }

  /** Passes of local SGD that warm-start L-BFGS, in addition to maxIter; not set: none. */
  default E setLocalPasses(int value) {
    return with(localPasses(), value);
  }

  default int getLocalPasses() {
    return isDefined(localPasses()) ? (int) getOrDefault(localPasses()) : 0;
  }

  default IntParam localPasses() {
    return new IntParam(
        this,
        "localPasses",
        "maximum passes of local SGD (>= 0) that warm-start lbfgs, in addition to maxIter;"
            + " if not set, none",
        ParamValidators.gtEq(0));
  }

  /**
   * Passes over the data of all workers together, where {@code maxIter} does not count. If not set,
   * 10, after which L-BFGS continues an unconverged linear model for up to {@code maxIter}
   * iterations.
   */
  default E setEpochs(double value) {
    return with(epochs(), value);
  }

  default double getEpochs() {
    return (double) getOrDefault(epochs());
  }

  default DoubleParam epochs() {
    return new DoubleParam(
        this,
        "epochs",
        "passes over the data (> 0), counted over all workers together; not used by lbfgs;"
            + " setting it turns off the default early stopping and refinement",
        ParamValidators.gt(0));
  }

  /**
   * Whether synchronous L-BFGS finishes a convex model after mini-batch training. If not set, it
   * does in modes async and gossip unless {@code epochs} or {@code optimizer} is set.
   */
  default E setRefinement(boolean value) {
    return with(refinement(), value);
  }

  default boolean getRefinement() {
    return (boolean) getOrDefault(refinement());
  }

  default BooleanParam refinement() {
    return new BooleanParam(
        this,
        "refinement",
        "whether synchronous L-BFGS finishes a convex model after mini-batch training;"
            + " if not set, it does in async and gossip modes unless epochs or optimizer is set");
  }

  /** Examples per worker and mini-batch, 0 for all; not set: chosen by the size of the data. */
  default E setBatchSize(int value) {
    return with(batchSize(), value);
  }

  default int getBatchSize() {
    return (int) getOrDefault(batchSize());
  }

  default IntParam batchSize() {
    return new IntParam(
        this,
        "batchSize",
        "mini-batch size per worker (>= 0), 0 for full batch; if not set, chosen from the"
            + " number of examples",
        ParamValidators.gtEq(0));
  }

  /** Initial step size; not set: found by short trainings on a sample. */
  default E setStepSize(double value) {
    return with(stepSize(), value);
  }

  default double getStepSize() {
    return (double) getOrDefault(stepSize());
  }

  default DoubleParam stepSize() {
    return new DoubleParam(
        this,
        "stepSize",
        "initial step size (> 0); if not set, tuned on the data",
        ParamValidators.gt(0));
  }

  /** How the step size falls; not set: as the optimizer needs it. */
  default E setSchedule(String value) {
    return with(schedule(), value);
  }

  default String getSchedule() {
    return getOrDefault(schedule());
  }

  default Param<String> schedule() {
    return choice(
        "schedule",
        "step-size decay; if not set, constant for adagrad and ftrl, else inverse-sqrt",
        Arrays.stream(StepSize.Schedule.values()).map(StepSize.Schedule::optionName).toList());
  }

  /** Rule that applies gradients of mini-batches; not set: AdaGrad with averaged weights. */
  default E setOptimizer(String value) {
    return with(optimizer(), value);
  }

  default String getOptimizer() {
    return getOrDefault(optimizer());
  }

  default Param<String> optimizer() {
    return choice(
        "optimizer",
        "optimizer for mini-batch updates; if not set, AdaGrad with averaged weights",
        Optimizers.names());
  }

  /** {@code bsp}, {@code ssp} or {@code asp} (the default). */
  default E setConsistency(String value) {
    return with(consistency(), value);
  }

  default String getConsistency() {
    return getOrDefault(consistency());
  }

  default Param<String> consistency() {
    return choice(
        "consistency",
        "consistency model for async mode: bsp (bulk-synchronous), ssp (bounded by"
            + " staleness) or asp (fully asynchronous)",
        List.of("bsp", "ssp", "asp"));
  }

  /** Bound of consistency {@code ssp}. */
  default E setStaleness(int value) {
    return with(staleness(), value);
  }

  default int getStaleness() {
    return (int) getOrDefault(staleness());
  }

  default IntParam staleness() {
    return new IntParam(
        this,
        "staleness",
        "steps a worker may be ahead of the slowest (>= 0) under consistency ssp",
        ParamValidators.gtEq(0));
  }

  /**
   * Whether asynchronous workers train only on their own rows; not set: fast ones take over those
   * of slow ones.
   */
  default E setPinRows(boolean value) {
    return with(pinRows(), value);
  }

  default boolean getPinRows() {
    return isDefined(pinRows()) && (boolean) getOrDefault(pinRows());
  }

  default BooleanParam pinRows() {
    return new BooleanParam(
        this,
        "pinRows",
        "whether workers of async mode and ad-psgd train only on their own rows; if not set, fast workers take over the rows of slow ones");
  }

  /** Parameter servers of mode async; not set: planned. */
  default E setNumServers(int value) {
    return with(numServers(), value);
  }

  default int getNumServers() {
    return (int) getOrDefault(numServers());
  }

  default IntParam numServers() {
    return new IntParam(
        this,
        "numServers",
        "number of parameter servers in async mode (>= 1)",
        ParamValidators.gtEq(1));
  }

  /**
   * Where the servers live: {@code auto} (the default: as planned, or in the driver if {@code
   * numServers} is set), {@code driver} or {@code executors}.
   */
  default E setDeployment(String value) {
    return with(deployment(), value);
  }

  default String getDeployment() {
    return getOrDefault(deployment());
  }

  default Param<String> deployment() {
    return choice(
        "deployment",
        "where parameter servers run in async mode; auto leaves it to the plan unless numServers is set",
        List.of("auto", "driver", "executors"));
  }

  /** Graph of mode gossip; not set: planned. */
  default E setTopology(String value) {
    return with(topology(), value);
  }

  default String getTopology() {
    return getOrDefault(topology());
  }

  default Param<String> topology() {
    return StringParams.of(
        this,
        "topology",
        "communication graph for gossip mode, such as ring, torus, exponential,"
            + " one-peer-exponential or complete");
  }

  /** Averaging weights of mode gossip; not set: the usual ones of the topology. */
  default E setMixing(String value) {
    return with(mixing(), value);
  }

  default String getMixing() {
    return getOrDefault(mixing());
  }

  default Param<String> mixing() {
    return choice(
        "mixing",
        "mixing weights for gossip mode; if not set, the topology's default",
        MixingRules.names());
  }

  /** Algorithm of mode gossip; not set: planned. */
  default E setGossipAlgorithm(String value) {
    return with(gossipAlgorithm(), value);
  }

  default String getGossipAlgorithm() {
    return getOrDefault(gossipAlgorithm());
  }

  default Param<String> gossipAlgorithm() {
    return choice(
        "gossipAlgorithm",
        "algorithm for gossip mode; if not set, dpsgd-atc for replicas and gradient-tracking for workers",
        GossipAlgorithms.names());
  }

  /** Points of the trace of modes async and gossip; 4. */
  default E setTracePoints(int value) {
    return with(tracePoints(), value);
  }

  default int getTracePoints() {
    return (int) getOrDefault(tracePoints());
  }

  default IntParam tracePoints() {
    return new IntParam(
        this,
        "tracePoints",
        "number of trace points (>= 4) in async and gossip modes; each costs an"
            + " evaluation of the objective after training",
        ParamValidators.gtEq(4));
  }

  /** Seconds that workers wait for each other before {@code fit} fails and says for whom. */
  default E setMaxWait(double value) {
    return with(maxWait(), value);
  }

  default double getMaxWait() {
    return (double) getOrDefault(maxWait());
  }

  default DoubleParam maxWait() {
    return new DoubleParam(
        this,
        "maxWait",
        "timeout in seconds (> 0) for waits between workers; if not set, three times"
            + " spark.network.timeout",
        ParamValidators.gt(0));
  }

  /** Directory for checkpoints on any Hadoop file system; concurrent fits need one each. */
  default E setCheckpointDir(String value) {
    return with(checkpointDir(), value);
  }

  default String getCheckpointDir() {
    return getOrDefault(checkpointDir());
  }

  default Param<String> checkpointDir() {
    return StringParams.of(
        this, "checkpointDir", "directory for checkpoints; if not set, none are written");
  }

  /** Seconds between two checkpoints; if not set, 60. */
  default E setCheckpointSeconds(double value) {
    return with(checkpointSeconds(), value);
  }

  default double getCheckpointSeconds() {
    return isDefined(checkpointSeconds()) ? (double) getOrDefault(checkpointSeconds()) : 60;
  }

  default DoubleParam checkpointSeconds() {
    return new DoubleParam(
        this,
        "checkpointSeconds",
        "seconds (> 0) between two checkpoints; if not set, 60",
        ParamValidators.gt(0));
  }

  /** The {@code checkpointDir} of an earlier fit with the same data and params, to continue. */
  default E setResumeFrom(String value) {
    return with(resumeFrom(), value);
  }

  default String getResumeFrom() {
    return getOrDefault(resumeFrom());
  }

  default Param<String> resumeFrom() {
    return StringParams.of(
        this, "resumeFrom", "checkpointDir of an earlier fit to continue; if not set, fit anew");
  }

  /** Some of what MLlib can do only MLlib itself does. */
  default void requireModeSync(String what) {
    if (!getMode().equals("sync")) {
      throw new IllegalArgumentException(uid() + ": " + what + " need mode sync, not " + getMode());
    }
    if (isModelParallel()) {
      throw new IllegalArgumentException(
          uid() + ": " + what + " need syncParallelism data, not model");
    }
  }

  private Param<String> choice(String name, String doc, List<String> allowed) {
    return StringParams.of(
        this,
        name,
        doc + ". Supported options: " + String.join(", ", allowed) + ".",
        ParamValidators.inArray(allowed));
  }

  @SuppressWarnings("unchecked")
  private <T> E with(Param<T> param, T value) {
    set(param, value);
    return (E) this;
  }
}
