package dev.triptych.async.train;

import dev.triptych.async.client.DriverClient;
import dev.triptych.async.client.ParameterServerException;
import dev.triptych.async.client.RunCoordinator;
import dev.triptych.async.client.RunLocation;
import dev.triptych.async.protocol.Answer.SnapshotSummary;
import dev.triptych.async.protocol.RangePartition;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.async.train.AsyncSettings.WeightsSink;
import dev.triptych.core.Setting;
import dev.triptych.core.SettingMessage;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Interleaving;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.stealing.WorkScheduler;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Snapshot;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun.ShardLoad;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.checkpoint.Fingerprint;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import dev.triptych.spark.evaluate.Validator;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.spark.rdd.BlockStore;
import dev.triptych.spark.stealing.WorkStealing;
import dev.triptych.spark.worker.Gang;
import dev.triptych.spark.worker.WorkerGroup;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.spark.SparkContext;
import org.apache.spark.util.ThreadUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The weights of a run on parameter servers: opened or taken from a checkpoint, saved while the run
 * goes on, and evaluated.
 */
final class ServedParameters implements Parameters {
  private static final Logger LOG = LoggerFactory.getLogger(ServedParameters.class);

  /** The key of a checkpoint whose shards hold an {@link Interleaving} of the weights. */
  private static final String INTERLEAVED = "interleaved";

  private final Objective objective;
  private final TrainingData data;
  private final AsyncSettings settings;
  private final RunSettings run;
  private final boolean sparse;
  private final RunServers servers;
  private final DriverClient client;
  private final Gang gang;
  private final Map<String, String> fingerprint;
  private final CheckpointDirectory.@Nullable Saved saved;
  private @Nullable Checkpointer checkpointer;
  private final ScheduledExecutorService leases =
      ThreadUtils.newDaemonSingleThreadScheduledExecutor("triptych-leases");
  private @Nullable WorkStealing stealing;
  private boolean opened;
  private @Nullable BlockStore replicaSums;

  ServedParameters(
      Objective objective,
      TrainingData data,
      AsyncSettings settings,
      PushFormat format,
      RunServers servers)
      throws InterruptedException {
    this.objective = objective;
    this.data = data;
    this.settings = settings;
    this.run = settings.run();
    this.sparse = format == PushFormat.SPARSE;
    this.servers = servers;
    this.client = servers.client();
    gang =
        new Gang(
            spark(),
            run,
            slots -> sparse ? WorkerGroup.ofCompact(data, slots) : WorkerGroup.of(data, slots));
    Durability durability = settings.durability();
    String from = durability.resumeFrom();
    fingerprint = durability.checkpoints() == null && from == null ? Map.of() : fingerprint();
    saved = from == null ? null : directory(Setting.RESUME, from).newest(fingerprint);
  }

  /** Returns the order of the weights on the shards, which a checkpoint fixes. */
  static @Nullable Interleaving order(Model model, AsyncSettings settings, SparkContext spark) {
    String from = settings.durability().resumeFrom();
    ShardPlacement placement = settings.placement();
    boolean interleaves =
        from != null
            ? CheckpointDirectory.newestFingerprint(from, HadoopConf.of(spark))
                .containsKey(INTERLEAVED)
            : placement.deployment() == Deployment.EXECUTORS && placement.shards() > 1;
    return interleaves ? Interleaving.of(model, placement.shards()) : null;
  }

  AsyncSettings settingsOfRestart() {
    Durability given = settings.durability();
    Checkpoints saving = given.checkpoints();
    return saving == null || checkpointer == null || checkpointer.numWritten() == 0
        ? settings
        : settings.withDurability(
            new Durability(given.replicas(), saving, saving.directory(), given.automaticBackups()));
  }

  private boolean isOnExecutors() {
    return settings.placement().deployment() == Deployment.EXECUTORS;
  }

  /** A run with a target for its objective ends with its last weights instead. */
  private boolean keepsBest() {
    return settings.sink() != null || (isOnExecutors() && run.target() == null);
  }

  private SparkContext spark() {
    return data.blocks().context();
  }

  /** What has to be the same when a saved run goes on; reads all data once, as a Spark job. */
  private Map<String, String> fingerprint() {
    Map<String, String> words = Fingerprint.of(objective, data, run);
    words.put("push-every", String.valueOf(settings.traffic().pushEvery()));
    words.put("consistency", settings.consistency().toString());
    words.put("delay-rule", settings.delayRule().toString());
    words.put("shards", String.valueOf(settings.placement().shards()));
    if (servers.location().order() != null) {
      words.put(INTERLEAVED, "true");
    }
    return words;
  }

  private CheckpointDirectory directory(Setting option, String path) {
    return CheckpointDirectory.at(option, path, "shard", HadoopConf.of(spark()));
  }

  @Override
  public long examplesBefore() {
    return saved == null ? 0 : saved.manifest().examples();
  }

  @Override
  public void extend(long budget, long snapshotInterval) throws InterruptedException {
    if (opened) {
      client.extend(budget);
      return;
    }
    if (saved == null) {
      open(client, objective, data, settings, budget, snapshotInterval);
    } else {
      resume(saved, budget);
    }
    opened = true;
    if (!settings.consistency().averagesClocks()) {
      stealing =
          WorkStealing.open(
              data,
              run,
              settings.traffic().pushEvery(),
              sparse,
              (double) examplesBefore() / data.numRows());
    }
    servers.start();
    var unused = leases.scheduleWithFixedDelay(this::renewLeases, 30, 30, TimeUnit.SECONDS);
    Checkpoints checkpoints = settings.durability().checkpoints();
    if (checkpoints != null) {
      checkpointer =
          new Checkpointer(
              directory(Setting.CHECKPOINT_DIR, checkpoints.directory()),
              checkpoints,
              client,
              data.numRows(),
              fingerprint,
              run.maxWait(),
              examplesBefore());
    }
  }

  /** Opens a new run on all shards. */
  static void open(
      DriverClient client,
      Objective objective,
      TrainingData data,
      AsyncSettings settings,
      long budget,
      long interval)
      throws InterruptedException {
    int maxSnapshots = settings.run().maxSnapshots(objective.model().numParameters());
    InitialWeights zero = InitialWeights.zero();
    client.open(
        objective.initialWeights(settings.run().seed()),
        length -> settings.ofShard(length, zero, data.numRows(), budget, interval, maxSnapshots));
  }

  /** Servers close a run that is silent for two minutes, as one in Spark's queue would be. */
  private void renewLeases() {
    try {
      var unused = client.status();
    } catch (RuntimeException | InterruptedException e) {
      LOG.debug("the leases were not renewed: {}", e.toString());
    }
  }

  private void resume(CheckpointDirectory.Saved from, long budget) throws InterruptedException {
    try {
      for (int shard = 0; shard < settings.placement().shards(); shard++) {
        try (InputStream state = from.open(shard)) {
          client.install(shard, from.manifest().parts().get(shard).bytes(), state);
        }
      }
    } catch (IOException e) {
      throw from.unreadable(e);
    }
    client.resume(budget);
    LOG.info("resuming from {} after {} examples", from, from.manifest().examples());
  }

  @Override
  public List<List<WorkerTally>> runWorkers(Supervisor supervisor) throws InterruptedException {
    servers.recruit();

    BlockStore obsolete = BlockStore.create(spark());
    try {
      List<List<WorkerTally>> done =
          runWorkers(supervisor, new ReplicaRounds.Stores(replicaSums, obsolete));
      if (!done.isEmpty()) {
        BlockStore previous = replicaSums;
        replicaSums = obsolete;
        obsolete = previous;
      }
      return done;
    } finally {
      remove(obsolete);
    }
  }

  private void remove(@Nullable BlockStore store) {
    if (store != null) {
      store.remove(spark());
    }
  }

  private List<List<WorkerTally>> runWorkers(Supervisor supervisor, ReplicaRounds.Stores stores)
      throws InterruptedException {
    List<List<WorkerTally>> done =
        gang.run(
            (workers, launch) -> {
              WorkerTask task =
                  new WorkerTask(
                      objective,
                      run,
                      servers.location(),
                      settings.traffic(),
                      data.numRows(),
                      stealing == null && settings.balances(),
                      stealing == null ? null : stealing.client(),
                      stores);
              return supervisor.await(workers.results(task).collectAsync(), launch);
            });
    if (checkpointer != null && !done.isEmpty()) {
      checkpointer.catchUp();
    }
    return done;
  }

  @Override
  public List<ShardStatus> status() throws InterruptedException {
    requireNoLoss();
    try {
      return client.status();
    } catch (ParameterServerException e) {
      requireNoLoss();
      throw e;
    }
  }

  @Override
  public void requireNoLoss() {
    RunCoordinator coordinator = servers.coordinator();
    String failure = coordinator == null ? null : coordinator.failure();
    if (failure != null) {
      Checkpoints checkpoints = settings.durability().checkpoints();
      throw new LostShardException(
          checkpoints == null
              ? new SettingMessage(
                  "%s; %s%s would have prevented the loss",
                  failure, new SettingMessage("%s 2 or ", Setting.REPLICAS), Setting.CHECKPOINT_DIR)
              : new SettingMessage(
                  "%s; continue with %s %s", failure, Setting.RESUME, checkpoints.directory()));
    }
  }

  @Override
  public WorkScheduler.@Nullable Tally stolen() {
    return stealing == null ? null : stealing.tally();
  }

  @Override
  public int queueDepth() throws InterruptedException {
    return client.queueDepth();
  }

  @Override
  public void removeWorker(int worker) throws InterruptedException {
    client.removeWorker(worker);
  }

  @Override
  public List<TracePoint> evaluateAfter(long updates) throws InterruptedException {
    List<SnapshotSummary> fresh = client.keepAndList(updates + 1, objective.model().numPenalized());
    if (sparse || isOnExecutors()) {
      return ServedEvaluation.trace(
          objective, data, client, servers.location(), run.maxWait(), fresh, sparse);
    }
    return evaluate(client, fresh, objective, data);
  }

  /** Brings snapshots to the driver and evaluates them. */
  static List<TracePoint> evaluate(
      DriverClient client, List<SnapshotSummary> fresh, Objective objective, TrainingData data)
      throws InterruptedException {
    List<Snapshot> snapshots = new ArrayList<>();
    for (SnapshotSummary summary : fresh) {
      double[] weights = client.weights(summary.version());
      snapshots.add(
          new Snapshot(progress(summary, data), weights, null, maxStaleness(summary), List.of()));
    }
    return SnapshotEvaluator.trace(objective, data, snapshots);
  }

  /** How far the run had come when a snapshot was taken. */
  static Progress progress(SnapshotSummary snapshot, TrainingData data) {
    return new Progress(
        snapshot.version(),
        snapshot.nanos() / 1e9,
        (double) snapshot.numExamples() / data.numRows(),
        snapshot.bytes());
  }

  static int maxStaleness(SnapshotSummary snapshot) {
    return (int) Math.min(Integer.MAX_VALUE, snapshot.maxStaleness());
  }

  @Override
  public double @Nullable [] takeWeights(long updates) throws InterruptedException {
    WeightsSink sink = settings.sink();
    if (sink == null) {
      return client.weights(updates);
    }
    try {
      sink.save(new ServedWeights(servers.location(), updates, run.maxWait()));
      return null;
    } catch (IOException e) {
      throw new UncheckedIOException("the model could not be saved: " + e.getMessage(), e);
    }
  }

  @Override
  public boolean validate(Validator validator, TracePoint point) throws InterruptedException {
    return !keepsBest()
        ? Parameters.super.validate(validator, point)
        : validator.check(
            point.progress(),
            new ServedWeights(servers.location(), point.updates(), run.maxWait()));
  }

  /** The servers keep the best snapshot, so their checkpoints and backups have it too. */
  @Override
  public long select(Validator validator, long updates) throws InterruptedException {
    long best = validator.bestUpdates();
    client.dropSnapshots(updates, best);
    return !keepsBest() || best < 0 ? updates : best;
  }

  @Override
  public void describe(Map<String, String> words) throws InterruptedException {
    settings.describe(words);
    words.put("deployment", settings.placement().deployment().optionName());
    if (settings.durability().replicas() > 1) {
      words.put("replicas", String.valueOf(settings.durability().replicas()));
    }
    if (checkpointer != null) {
      words.put("checkpoints", String.valueOf(checkpointer.numWritten()));
    }
    if (saved != null) {
      words.put("resumed", "yes");
    }
    RunCoordinator coordinator = servers.coordinator();
    if (coordinator != null) {
      coordinator.describe(words);
    }
    settings.traffic().describe(words);
    long bytes = 0;
    long plain = 0;
    for (ShardStatus shard : status()) {
      bytes += shard.bytesReceived() + shard.bytesSent();
      plain += shard.bytesPlain();
    }
    words.put(
        "bytes",
        "%d, %d %s than in plain form"
            .formatted(bytes, Math.abs(plain - bytes), plain < bytes ? "more" : "fewer"));
    words.put("tasks", String.valueOf(gang.numTasks()));
  }

  @Override
  public List<ShardLoad> loads() throws InterruptedException {
    RunCoordinator coordinator = servers.coordinator();
    boolean moved = coordinator != null && coordinator.haveMoved();
    RunLocation location = servers.location();
    return loads(
        status(),
        location.partition(),
        shard -> moved ? null : location.servers().get(shard).toString());
  }

  /**
   * What each shard had to do.
   *
   * @param server where a shard is, or null if there is no one place
   */
  static List<ShardLoad> loads(
      List<ShardStatus> shards, RangePartition partition, IntFunction<@Nullable String> server) {
    return IntStream.range(0, shards.size())
        .mapToObj(
            shard ->
                new ShardLoad(
                    shard,
                    server.apply(shard),
                    partition.length(shard),
                    shards.get(shard).version(),
                    shards.get(shard).bytesReceived(),
                    shards.get(shard).bytesSent()))
        .toList();
  }

  @Override
  public void close() throws InterruptedException {
    leases.shutdownNow();
    if (stealing != null) {
      stealing.close();
    }
    remove(replicaSums);
    if (checkpointer != null) {
      checkpointer.close();
    }
  }

  /** A shard is lost; the message says which settings recover from that. */
  private static final class LostShardException extends IllegalStateException
      implements SettingMessage.Carrier {
    private final SettingMessage text;

    LostShardException(SettingMessage text) {
      super(text.toString());
      this.text = text;
    }

    @Override
    public RuntimeException spelled(Map<Setting, String> names) {
      return new IllegalStateException(text.spelled(names));
    }
  }
}
