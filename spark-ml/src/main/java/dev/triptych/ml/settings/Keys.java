package dev.triptych.ml.settings;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.ml.settings.Architecture.ASYNC;
import static dev.triptych.ml.settings.Architecture.GOSSIP;
import static dev.triptych.ml.settings.Architecture.SYNC;
import static dev.triptych.ml.settings.Domain.DURATION;
import static dev.triptych.ml.settings.Domain.POSITIVE;
import static dev.triptych.ml.settings.Domain.SWITCH;
import static dev.triptych.ml.settings.Domain.TEXT;
import static dev.triptych.ml.settings.Domain.atLeast;
import static dev.triptych.ml.settings.Domain.named;
import static dev.triptych.ml.settings.Key.Level.ADVANCED;
import static dev.triptych.ml.settings.Key.Level.RESEARCH;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.Transport;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.OptionName;
import dev.triptych.core.Setting;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Ftrl;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.ReplicaPlan;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.ValidationRequest;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.mixing.MixingRules;
import dev.triptych.ml.settings.Key.Role;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncSettings.Aggregation;
import dev.triptych.sync.SyncSettings.Parallelism;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.commons.lang3.math.NumberUtils;
import org.jspecify.annotations.Nullable;

/** The settings of a training, in the order of the help. */
public final class Keys {
  private static final List<Key<?>> ALL = new ArrayList<>();

  public static final String TOPOLOGIES =
      "ring, path, star, torus[:AxB], hypercube, exponential, one-peer-exponential, base-k[:K] (at most K neighbors per round, K = 1), complete, binary-tree, directed-ring, two-islands (disconnected), random-regular[:DEGREE[:SEED]], erdos-renyi[:P[:SEED]], small-world[:DEGREE[:P[:SEED]]], or an edge-list file";

  private static final Domain<Integer> TRAINERS =
      atLeast(1).where(n -> n <= RunSettings.MAX_WORKERS, "at most " + RunSettings.MAX_WORKERS);
  private static final Domain<Duration> POSITIVE_TIME =
      DURATION.where(time -> time.compareTo(Duration.ZERO) > 0, "a positive duration");
  private static final Domain<Double> SHARE =
      Domain.NUMBER.where(x -> x >= 0 && x < 1, "a number from 0 to below 1");

  // All modes.

  public static final Key<Architecture> MODE =
      key(null, named(Architecture.class))
          .withDefault(SYNC)
          .as(Role.COMPARISON)
          .withParam(
              "mode",
              "training mode: sync (bulk-synchronous), async (parameter server) or gossip (decentralized)",
              "sync, or async for the estimators on IDs");

  public static final Key<Integer> WORKERS =
      key(Setting.WORKERS, TRAINERS)
          .as(Role.COMPARISON)
          .forWorkers()
          .at(RESEARCH)
          .withOption(
              "N",
              "Logical workers that exchange every gradient, instead of model replicas; at most 100000. Other options of workers imply one per task slot, and at least 2 or as many as they refer to.")
          .withParam(
              "numWorkers",
              "number of workers (1 to 100000) that exchange every gradient, instead of replicas",
              "replicas, or at most one worker per task slot");

  public static final Key<Integer> MODEL_REPLICAS =
      key(Setting.MODEL_REPLICAS, TRAINERS)
          .as(Role.RUN)
          .at(ADVANCED)
          .withOption(
              "N",
              "Copies of the model that take local steps on several cores each, instead of --workers (default: as planned; see train --explain).")
          .withParam(
              "numReplicas",
              "number of replicas (1 to 100000), the copies of the model that train on mini-batches",
              "planned from the data and the executors");

  public static final Key<Double> EPOCHS =
      key(Setting.EPOCHS, POSITIVE)
          .withDefault(10.0)
          .as(Role.COMPARISON)
          .at(ADVANCED)
          .withOption(
              "E",
              "Passes over the data by all workers together. Turns off the default early stopping and refinement (default: as planned; see train --explain).")
          .withParam(
              "epochs",
              "number of passes over the data (> 0) in mini-batch training; turns off the default early stopping and refinement",
              "planned");

  public static final Key<Integer> BATCH =
      key(Setting.BATCH, Domain.INTEGER.where(size -> size >= 0, "0 (all) or more"))
          .forWorkersUnless(Keys::drawsMiniBatches)
          .at(RESEARCH)
          .withOption(
              "B",
              "Mini-batch size per worker or replica; 0 for full batch (default: 4 to 128 rows, and up to thousands for linear models on large data; see train --explain).")
          .withParam(
              "batchSize",
              "number of rows in the mini-batch of a worker or replica, or 0 for all rows of a worker",
              "planned from the number of rows");

  public static final Key<Double> STEP_SIZE =
      key(Setting.STEP_SIZE, POSITIVE.orAuto())
          .at(ADVANCED)
          .withOption(
              "A",
              "Initial step size, or auto: tuned on a sample or, with --optimizer, derived from the scale of the data (default: auto).")
          .withParam(
              "stepSize",
              "initial step size (> 0) of mini-batch training",
              "planned from the data");

  public static final Key<StepSize.Schedule> SCHEDULE =
      key(Setting.SCHEDULE, named(StepSize.Schedule.class))
          .at(RESEARCH)
          .withOption(
              "NAME",
              "Step-size decay: constant, inverse, inverse-sqrt (default: inverse-sqrt for sgd, momentum, nesterov and adam, else constant).")
          .withParam(
              "schedule",
              "decay of the step size",
              "constant for adagrad and ftrl, otherwise inverse-sqrt");

  public static final Key<Optimizer> OPTIMIZER =
      key(
              Setting.OPTIMIZER,
              named(Optimizers.names(), name -> Optimizers.byName(name).orElseThrow()))
          .withDefault(new AdaGrad())
          .forWorkers()
          .at(RESEARCH)
          .withOption(
              "NAME",
              "sgd, momentum, nesterov, adagrad, adam or ftrl (default: AdaGrad with averaged weights, where the algorithm allows it).")
          .withParam(
              "optimizer",
              "update rule of mini-batch training",
              "planned for the model, usually AdaGrad");

  public static final Key<Ftrl> FTRL =
      key(Setting.FTRL, Domain.of(Keys::ftrl))
          .at(RESEARCH)
          .withOption(
              "BETA,L1,L2",
              "Parameters of --optimizer ftrl: beta, L1 and L2. These penalties are not part of the objective (default: 1,0,0).");

  public static final Key<Target> TARGET =
      key(Setting.TARGET, Domain.of(Target::parse))
          .withDefault(new Target(null, null))
          .as(Role.RUN)
          .at(ADVANCED)
          .withOption(
              "F|METRIC=V",
              "Stop when the objective is at most F, or at a quality on validation rows: loss, auc, accuracy, rmse or deviance, such as auc=0.8. A comparison ranks by the time to reach it.");

  public static final Key<Long> SEED =
      key(Setting.SEED, Domain.LONG)
          .withDefault(1L)
          .as(Role.RUN)
          .withOption("<seed>", "Random seed (default: 1).")
          .withParam(
              "seed",
              "random seed for the initial weights, the mini-batches and the validation rows",
              "a hash of the class name");

  public static final Key<Duration> MAX_WAIT =
      key(Setting.MAX_WAIT, POSITIVE_TIME.map(Keys::inWholeMillis))
          .as(Role.RUN)
          .at(ADVANCED)
          .withOption(
              "D",
              "Timeout for any wait during a run, except in Spark's queue (default: three times spark.network.timeout).")
          .withParam(
              "maxWait",
              "timeout in seconds (> 0) for any wait between workers",
              "three times spark.network.timeout");

  public static final Key<Integer> SNAPSHOTS =
      key(Setting.SNAPSHOTS, atLeast(Budget.MIN_SNAPSHOTS))
          .withDefault(60)
          .as(Role.COMPARISON)
          .at(RESEARCH)
          .withOption(
              "K",
              "Approximate number of trace points (default: 4 for a whole fit without --epochs or --target; otherwise 60, or 10 in repeated runs and on large data).")
          .withParam(
              "tracePoints",
              "number of points in the trace (>= 4); each costs async and gossip an evaluation of the objective",
              "4");

  /** The option turns it off. */
  public static final Key<Boolean> REFINEMENT =
      key(Setting.NO_REFINEMENT, SWITCH.map(isOff -> !isOff).withParam(SWITCH))
          .at(ADVANCED)
          .withOption(
              "",
              "train: do not finish a linear or softmax model of async or gossip mode with synchronous L-BFGS.")
          .withParam(
              "refinement",
              "whether synchronous L-BFGS takes a linear model to the optimum after mini-batch training",
              "true in async and gossip modes, unless epochs or optimizer is set");

  /** The command line declares the option, which also takes a file. */
  public static final Key<Double> VALIDATION_FRACTION =
      key(Setting.VALIDATION, SHARE)
          .withParam(
              "validationFraction",
              "share of the rows (below 1) that are held out for early stopping; 0 turns early stopping off",
              "a few percent for models that can overfit, otherwise 0");

  public static final Key<String> VALIDATION_COLUMN =
      key(null, TEXT)
          .withParam(
              "validationIndicatorCol",
              "name of a boolean column in which true marks a validation row, for early stopping on rows of your choice",
              "validationFraction applies");

  public static final Key<String> CHECKPOINT_DIR =
      key(Setting.CHECKPOINT_DIR, TEXT)
          .as(Role.FILES)
          .withOption(
              "DIR",
              "Checkpoint directory on any Hadoop file system. Sync uses the subdirectory sync, gossip gossip-ALGORITHM. The latest two checkpoints are kept.")
          .withParam(
              "checkpointDir",
              "directory for checkpoints, on any Hadoop file system",
              "no checkpoints");

  public static final Key<Interval> CHECKPOINT_EVERY =
      key(
              Setting.CHECKPOINT_EVERY,
              Domain.of(Interval::parse)
                  .withParam(POSITIVE_TIME.map(time -> new Interval(time, 0))))
          .withDefault(new Interval(Duration.ofSeconds(60), 0))
          .as(Role.FILES)
          .withOption(
              "D",
              "Checkpoint interval, such as 30s or 2epochs; requires --checkpoint-dir (default: 60s).")
          .withParam("checkpointSeconds", "seconds (> 0) between two checkpoints", "60");

  public static final Key<String> RESUME =
      key(Setting.RESUME, TEXT)
          .as(Role.FILES)
          .withOption(
              "DIR",
              "Resume from the latest checkpoint in this directory. Data and settings must match. If it is also --checkpoint-dir, it may be empty.")
          .withParam(
              "resumeFrom", "the checkpointDir of an interrupted fit, to continue it", "a new fit");

  /** What every manifest stores besides its fingerprint. */
  public static final Key<Map<String, String>> MANIFEST_LINES =
      Key.<Map<String, String>>derived().withDefault(Map.of());

  /** MLlib's {@code maxIter}, which limits L-BFGS. */
  public static final Key<Integer> MAX_ITERATIONS =
      Key.<Integer>derived().withDefault(Integer.MAX_VALUE);

  /** Whether the model can overfit, so that sync mode plans mini-batches for it. */
  public static final Key<Boolean> CAN_OVERFIT = Key.<Boolean>derived().withDefault(false);

  /** The workers, unless the planner may choose them. */
  public static final Key<Choice<Integer>> FIXED_WORKERS = Key.derived();

  /** The fewest workers that the other settings need. */
  public static final Key<Integer> MIN_WORKERS = Key.<Integer>derived().withDefault(0);

  /** Not set if there has to be one worker per task slot. */
  public static final Key<ReplicaRequest> LAYOUT = Key.derived();

  public static final Key<ValidationRequest> VALIDATION_REQUEST =
      Key.<ValidationRequest>derived().withDefault(ValidationRequest.NONE);

  /** See {@link Request.Rows}. */
  public static final Key<Boolean> SHARES_ROWS = Key.<Boolean>derived().withDefault(false);

  /** See {@link Request.Rows}. */
  public static final Key<Boolean> SPREADS = Key.<Boolean>derived().withDefault(false);

  public static final Key<Request.StepRules> STEP_RULES =
      Key.<Request.StepRules>derived().withDefault(new Request.StepRules(false, false));

  public static final Key<Request.Output> OUTPUT =
      Key.<Request.Output>derived().withDefault(Request.Output.MODEL);

  // Sync.

  public static final Key<SyncSettings.Algorithm> SYNC_ALGORITHM =
      key(Setting.SYNC_ALGORITHM, named(SyncSettings.Algorithm.class))
          .withDefault(SyncSettings.Algorithm.LBFGS)
          .in(SYNC)
          .forWorkersUnless(Keys::isAlgorithmOfPlan)
          .at(RESEARCH)
          .withOption(
              "NAME",
              "lbfgs (L-BFGS, see --local-passes), gd (full-batch gradient descent), gd-line-search (gd with line search), sgd (mini-batch SGD), local-sgd (averages weights every --local-steps) or svrg (variance-reduced SGD) (default: lbfgs; sgd with --optimizer, and when train has enough rows for fm, mf or mlp).")
          .withParam(
              "syncAlgorithm",
              "algorithm of sync mode; lbfgs uses maxIter and tol, the others epochs and stepSize",
              "lbfgs for linear models, sgd for factorization machines and MLPs");

  public static final Key<Parallelism> PARALLELISM =
      key(Setting.PARALLELISM, named(Parallelism.class))
          .withDefault(Parallelism.DATA)
          .in(SYNC)
          .as(Role.VARIANTS)
          .asList()
          .forWorkersExcept(Parallelism.DATA)
          .at(ADVANCED)
          .withOption(
              "KIND",
              "data (workers hold rows and exchange gradients) or model (workers hold columns and exchange scores; for linear and softmax models with many more features than rows); compare accepts both (default: data).")
          .withParam(
              "syncParallelism",
              "what the workers divide: data (the rows) or model (the features, for linear models with far more features than rows)",
              "data");

  public static final Key<Aggregation> AGGREGATION =
      key(Setting.AGGREGATION, named(Aggregation.class))
          .in(SYNC)
          .as(Role.VARIANTS)
          .forWorkersUnless(
              settings -> settings.get(Keys.AGGREGATION) != Aggregation.REDUCE_SCATTER)
          .at(RESEARCH)
          .withOption(
              "NAME",
              "Gradient aggregation: tree (a Spark job per step), reduce-scatter (long-running tasks that each update a slice of the weights; for gd and sgd) or all-reduce (long-running tasks that each hold all weights; for gd, sgd and lbfgs). The last two keep model-sized data off the driver (default: as planned; see train --explain).")
          .withParam(
              "aggregation",
              "how gradients are summed: tree (a Spark job for each sum), all-reduce (among long-running tasks) or reduce-scatter (the same, but each task updates a slice of the weights)",
              "all-reduce for factorization machines and MLPs; for lbfgs, usually all-reduce in local mode and tree on a cluster");

  public static final Key<Integer> BACKUP_WORKERS =
      key(Setting.BACKUP_WORKERS, Domain.INTEGER)
          .withDefault(0)
          .in(SYNC)
          .forWorkersExcept(0)
          .at(RESEARCH)
          .withOption(
              "B",
              "Drop the B slowest mini-batches of each step; requires reduce-scatter or all-reduce (default: 0).");

  /** Estimators set it from MLlib's {@code tol}. */
  public static final Key<Double> TOLERANCE =
      key(Setting.TOLERANCE, SHARE)
          .withDefault(SyncSettings.USUAL_TOLERANCE)
          .at(ADVANCED)
          .withOption(
              "TOL",
              "Convergence tolerance, relative to the objective: for lbfgs, like MLlib's tol (default: 1e-6), and for train in async and gossip modes without --epochs (default: 0.001 on large data).");

  public static final Key<Integer> LOCAL_PASSES =
      key(Setting.LOCAL_PASSES, Domain.INTEGER.where(passes -> passes >= 0, "0 or more"))
          .in(SYNC)
          .at(RESEARCH)
          .withOption(
              "K",
              "Maximum passes of local AdaGrad that warm-start lbfgs (default: 3, or none where train would have to shuffle large data for them).")
          .withParam(
              "localPasses",
              "maximum number of passes of local AdaGrad that warm-start lbfgs, in addition to maxIter",
              "0");

  // Async.

  public static final Key<Integer> SHARDS =
      key(Setting.SHARDS, atLeast(1))
          .in(ASYNC)
          .at(ADVANCED)
          .withOption(
              "S",
              "Number of parameter server shards. More shards balance better when servers join or leave (default: as planned; 1 with --deployment, or one per server in --servers).")
          .withParam(
              "numServers",
              "number of shards (>= 1) into which the parameter server divides the weights",
              "planned");

  public static final Key<String> SERVERS =
      key(Setting.SERVERS, TEXT)
          .in(ASYNC)
          .at(ADVANCED)
          .withOption(
              "HOST:PORT,...", "Addresses of standalone servers, started with the server command.");

  public static final Key<String> SPARE_SERVERS =
      key(Setting.SPARE_SERVERS, TEXT)
          .in(ASYNC)
          .at(ADVANCED)
          .withOption(
              "HOST:PORT,...",
              "Standalone servers that may start later; they receive shards and backups when they join.");

  public static final Key<Deployment> DEPLOYMENT =
      key(
              Setting.DEPLOYMENT,
              named(Deployment.class)
                  .withParam(
                      named(
                          List.of("auto", "driver", "executors"),
                          name ->
                              name.equals("auto")
                                  ? null
                                  : OptionName.parse(Deployment.class, name))))
          .in(ASYNC)
          .at(ADVANCED)
          .withOption(
              "WHERE",
              "Where parameter servers run: driver, executors or standalone (default: standalone with --servers, driver with --shards, otherwise as planned).")
          .withParam(
              "deployment",
              "where the parameter servers run: driver, executors or auto (as planned, or in the driver if numServers is set)",
              "auto");

  public static final Key<Consistency.Kind> CONSISTENCY =
      key(Setting.CONSISTENCY, named(Consistency.Kind.class))
          .withDefault(Consistency.Kind.ASP)
          .in(ASYNC)
          .forWorkersExcept(Consistency.Kind.ASP)
          .at(RESEARCH)
          .withOption(
              "NAME", "Consistency model: bsp, ssp (with --staleness) or asp (default: asp).")
          .withParam(
              "consistency",
              "how far a worker may lead the slowest: asp (without limit), ssp (by staleness steps) or bsp (not at all)",
              "asp");

  public static final Key<Integer> STALENESS =
      key(Setting.STALENESS, Domain.INTEGER.where(bound -> bound >= 0, "0 or more"))
          .in(ASYNC)
          .at(RESEARCH)
          .withOption(
              "S", "Maximum number of steps by which a worker may lead the slowest under ssp.")
          .withParam(
              "staleness",
              "number of steps (>= 0) by which a worker may lead the slowest; required by consistency ssp",
              "no bound");

  public static final Key<DelayRule> DELAY_RULE =
      key(Setting.DELAY_RULE, Domain.of(DelayRule::parse))
          .withDefault(DelayRule.none())
          .in(ASYNC)
          .as(Role.VARIANTS)
          .asList()
          .forWorkersExcept(DelayRule.none())
          .at(RESEARCH)
          .withOption(
              "RULE",
              "Staleness-aware update rule: none, inverse, mishchenko, koloskova[:L], ringmaster:R, dc-asgd[:LAMBDA] or drop:BOUND; compare accepts several (default: none).");

  public static final Key<ValueFormat> WIRE =
      key(Setting.WIRE, named(ValueFormat.class))
          .withDefault(ValueFormat.FLOAT64)
          .in(ASYNC, GOSSIP)
          .ofAlgorithm(Key.ROUNDS)
          .forWorkersUnless(Keys::isWireOfReplicas)
          .at(RESEARCH)
          .withOption(
              "FORMAT",
              "Precision of transmitted values, with error feedback: float64, float32 or int8 (async only) (default: float32 with int8 pushes for replicas; float64 for workers, and for async replicas in a local fit).");

  public static final Key<Boolean> KKT_FILTER =
      key(Setting.KKT_FILTER, SWITCH)
          .withDefault(false)
          .in(ASYNC)
          .forWorkers()
          .at(RESEARCH)
          .withOption(
              "", "Withhold small gradients of weights that FTRL's L1 threshold keeps at zero.");

  public static final Key<Integer> PUSH_EVERY =
      key(Setting.PUSH_EVERY, atLeast(1))
          .withDefault(1)
          .in(ASYNC)
          .forWorkersExcept(1)
          .at(RESEARCH)
          .withOption(
              "H",
              "Mini-batch gradients to average per push, all computed at the same weights (default: 1).");

  public static final Key<Boolean> PIN_ROWS =
      key(Setting.PIN_ROWS, SWITCH)
          .withDefault(false)
          .in(ASYNC, GOSSIP)
          .at(RESEARCH)
          .withOption(
              "",
              "Keep rows with their workers in async mode and ad-psgd, instead of letting fast workers take over those of stragglers.")
          .withParam(
              "pinRows",
              "whether workers of async mode and ad-psgd keep to their own rows, instead of taking over those of stragglers",
              "false");

  public static final Key<Integer> SHARD_COPIES =
      key(
              Setting.SHARD_COPIES,
              Domain.INTEGER.where(copies -> copies == 1 || copies == 2, "1 or 2"))
          .withDefault(1)
          .in(ASYNC)
          .at(ADVANCED)
          .withOption(
              "R",
              "Copies of each shard, on different servers: 1, or 2 to survive the loss of a server (default: 2 with servers in several executors, otherwise 1).");

  public static final Key<Transport> TRANSPORT =
      key(Setting.TRANSPORT, named(Transport.class))
          .withDefault(Transport.SOCKET)
          .in(ASYNC)
          .as(Role.VARIANTS)
          .asList()
          .forWorkersExcept(Transport.SOCKET)
          .at(RESEARCH)
          .withOption(
              "HOW",
              "Gradient transport: socket, memory (lock-free shared memory, Hogwild) or locked; compare accepts several (default: socket).");

  // Gossip.

  public static final Key<String> TOPOLOGY =
      key(Setting.TOPOLOGY, TEXT)
          .withDefault("exponential")
          .in(GOSSIP)
          .as(Role.VARIANTS)
          .asList()
          .forWorkersExcept(ReplicaPlan.TOPOLOGY)
          .at(RESEARCH)
          .withOption(
              "NAME|FILE",
              TOPOLOGIES
                  + "; compare accepts several (default: one-peer-exponential for replicas, exponential for workers).")
          .withParam(
              "topology",
              "graph in which the nodes average their weights, such as ring, torus, exponential or complete",
              "one-peer-exponential for replicas, exponential for workers");

  public static final Key<String> MIXING =
      key(Setting.MIXING, TEXT.withParam(named(MixingRules.names(), name -> name)))
          .in(GOSSIP)
          .ofAlgorithm(Key.ROUNDS)
          .forWorkers()
          .at(RESEARCH)
          .withOption(
              "NAME",
              "Mixing weights: metropolis, uniform, uniform-without-self, lazy-metropolis, lazy-uniform, symmetrized, fastest, column-stochastic or file (default: file for weighted edge lists, uniform on directed and exponential graphs, otherwise metropolis; column-stochastic for push-sum on directed graphs, symmetrized if the algorithm requires it).")
          .withParam(
              "mixing",
              "rule for the weights with which a node averages its neighbors",
              "chosen for the topology");

  public static final Key<String> GOSSIP_ALGORITHM =
      key(Setting.GOSSIP_ALGORITHM, named(GossipAlgorithms.names(), name -> name))
          .withDefault("gradient-tracking")
          .in(GOSSIP)
          .as(Role.VARIANTS)
          .asList()
          .forWorkersExcept(ReplicaPlan.GOSSIP_ALGORITHM)
          .at(RESEARCH)
          .withOption(
              "NAME",
              "One or more of dpsgd (average, then step), dpsgd-atc (step, then average), ad-psgd (asynchronous pairwise averaging), gradient-tracking, extra and d2 (unbiased on non-IID data), push-sum (directed graphs), choco (compressed messages) or quasi-global-momentum (default: dpsgd-atc for replicas, gradient-tracking for workers).")
          .withParam(
              "gossipAlgorithm",
              "how a node combines its gradient steps with averaging",
              "dpsgd-atc for replicas, gradient-tracking for workers");

  public static final Key<String> GOSSIP_COMPRESSION =
      key(Setting.GOSSIP_COMPRESSION, TEXT)
          .in(GOSSIP)
          .ofAlgorithm("choco")
          .at(RESEARCH)
          .withOption(
              "NAME",
              "Message compression for --gossip-algorithm choco: top-k[:FRACTION], random-k[:FRACTION], sign or int8 (default: top-k:0.1).");

  public static final Key<Double> CONSENSUS_STEP_SIZE =
      key(Setting.CONSENSUS_STEP_SIZE, Domain.NUMBER)
          .in(GOSSIP)
          .ofAlgorithm("choco")
          .at(RESEARCH)
          .withOption(
              "GAMMA",
              "Consensus step size for choco, at most 1 (default: depends on the compression).");

  public static final Key<Double> GOSSIP_MOMENTUM =
      key(Setting.GOSSIP_MOMENTUM, Domain.NUMBER)
          .in(GOSSIP)
          .ofAlgorithm("quasi-global-momentum")
          .at(RESEARCH)
          .withOption(
              "BETA", "Momentum of --gossip-algorithm quasi-global-momentum (default: 0.9).");

  public static final Key<Integer> LOCAL_STEPS =
      key(Setting.LOCAL_STEPS, atLeast(1))
          .withDefault(1)
          .in(SYNC, GOSSIP)
          .ofAlgorithm(Key.ROUNDS)
          .forWorkersExcept(1)
          .at(RESEARCH)
          .withOption(
              "H",
              "Local steps between averaging rounds, for gossip and --sync-algorithm local-sgd (default: 1).");

  public static final Key<Integer> GLOBAL_AVERAGE_EVERY =
      key(Setting.GLOBAL_AVERAGE_EVERY, atLeast(1))
          .in(GOSSIP)
          .ofAlgorithm(Key.ROUNDS)
          .forWorkers()
          .at(RESEARCH)
          .withOption("ROUNDS", "Rounds between global averages over all nodes (Gossip-PGA).");

  public static final Key<Boolean> ALLOW_DISCONNECTED =
      key(Setting.ALLOW_DISCONNECTED, SWITCH)
          .withDefault(false)
          .in(GOSSIP)
          .forWorkers()
          .at(RESEARCH)
          .withOption("", "Train even if the graph cannot reach consensus.");

  private Keys() {}

  /** Returns the keys that users can set. */
  public static List<Key<?>> all() {
    return List.copyOf(ALL);
  }

  /** Returns the keys that are params of the estimators. */
  public static List<Key<?>> params() {
    return ALL.stream().filter(key -> key.param() != null).toList();
  }

  private static <T> Key<T> key(@Nullable Setting name, Domain<T> domain) {
    Key<T> key = new Key<>(name, domain);
    ALL.add(key);
    return key;
  }

  private static boolean isAlgorithmOfPlan(Settings settings) {
    return settings.get(SYNC_ALGORITHM) == SyncSettings.Algorithm.LBFGS
        || (settings.get(SYNC_ALGORITHM) == SyncSettings.Algorithm.SGD
            && settings.get(CAN_OVERFIT));
  }

  private static boolean drawsMiniBatches(Settings settings) {
    return !settings.all(BATCH).contains(0);
  }

  /** Replicas push int8 and gossip float32. Gossip ignores int8. */
  private static boolean isWireOfReplicas(Settings settings) {
    return settings.get(WIRE) == ValueFormat.INT8
        || (settings.get(WIRE) == ValueFormat.FLOAT32 && settings.mode() == GOSSIP);
  }

  /** A timeout of 0 ms would mean none to many of Java's waits. */
  private static Duration inWholeMillis(Duration time) {
    return Duration.ofMillis(time.plusNanos(999_999).toMillis());
  }

  private static Ftrl ftrl(String text) {
    double[] values =
        Arrays.stream(text.split(",", -1)).mapToDouble(x -> NumberUtils.toDouble(x, -1)).toArray();
    require(
        values.length == 3 && Arrays.stream(values).allMatch(x -> x >= 0 && x <= Double.MAX_VALUE),
        "expected BETA,L1,L2, finite and not negative, such as 1,0.5,0; got %s",
        text);
    return new Ftrl(values[0], values[1], values[2]);
  }

  /** An objective or a quality on validation rows that ends a run; at most one is not null. */
  public record Target(@Nullable Double objective, @Nullable QualityTarget quality) {
    private static Target parse(String text) {
      try {
        double objective = Double.parseDouble(text);
        require(Double.isFinite(objective), "expected a finite number, got %s", text);
        return new Target(objective, null);
      } catch (NumberFormatException e) {
        return new Target(null, QualityTarget.parse(text));
      }
    }
  }

  /** The time between two checkpoints, or null and the epochs between them. */
  record Interval(@Nullable Duration time, double epochs) {
    private static final Pattern IN_EPOCHS = Pattern.compile("(\\d+(?:\\.\\d+)?) ?epochs?");

    private static Interval parse(String text) {
      Matcher epochs = IN_EPOCHS.matcher(text);
      try {
        return epochs.matches()
            ? new Interval(null, Objects.requireNonNull(POSITIVE.parser().apply(epochs.group(1))))
            : new Interval(POSITIVE_TIME.parser().apply(text), 0);
      } catch (InvalidInputException e) {
        throw InvalidInputException.of(
            e, "expected a positive time or number of epochs, got \"%s\"", text);
      }
    }
  }
}
