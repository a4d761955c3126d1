package dev.triptych.async.train;

import dev.triptych.async.client.DriverClient;
import dev.triptych.async.protocol.Answer.ShardCut;
import dev.triptych.async.protocol.RunPhase;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Checkpoints;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.spark.util.ThreadUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves a run again and again while it goes on, on a thread of its own. Workers stand still only
 * until they have all come to the gate and the shards have copied their state; writing goes on
 * beside them. A checkpoint that fails is told and left out: the run goes on.
 */
final class Checkpointer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Checkpointer.class);
  private static final long POLL_MILLIS = 5;
  private static final long LOOK_MILLIS = 100;

  private final CheckpointDirectory directory;
  private final Checkpoints settings;
  private final DriverClient client;
  private final long numRows;
  private final Map<String, String> fingerprint;
  private final Duration maxWait;
  private final ScheduledExecutorService timer =
      ThreadUtils.newDaemonSingleThreadScheduledExecutor("triptych-checkpoints");
  private volatile int numWritten;
  // These belong to the timer's thread.
  private long lastSave = System.nanoTime();
  private long lastExamples;
  private long number;

  /**
   * @param numRows n, for epochs
   * @param maxWait how long workers may take to come to the gate
   * @param examplesBefore that the run had done when it was opened
   */
  Checkpointer(
      CheckpointDirectory directory,
      Checkpoints settings,
      DriverClient client,
      long numRows,
      Map<String, String> fingerprint,
      Duration maxWait,
      long examplesBefore) {
    this.directory = directory;
    this.settings = settings;
    this.client = client;
    this.numRows = numRows;
    this.fingerprint = settings.manifest(fingerprint);
    this.maxWait = maxWait;
    lastExamples = examplesBefore;
    timer.scheduleWithFixedDelay(
        () -> saveIfDue(false), LOOK_MILLIS, LOOK_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Checkpoints written so far. */
  int numWritten() {
    return numWritten;
  }

  /**
   * Call it when the workers have ended a job, which may have passed the first interval between two
   * looks.
   */
  void catchUp() throws InterruptedException {
    try {
      if (numWritten == 0) {
        timer.submit(() -> saveIfDue(true)).get(maxWait.toNanos(), TimeUnit.NANOSECONDS);
      }
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn("a checkpoint could not be written: {}", e.toString());
    }
  }

  private void saveIfDue(boolean haveWorkersEnded) {
    try {
      if (isDue()) {
        lastSave = System.nanoTime();
        number++;
        save(haveWorkersEnded);
      }
    } catch (RuntimeException e) { // a file system's too: the next checkpoint is tried again
      if (!timer.isShutdown()) {
        LOG.warn("a checkpoint could not be written: {}", e.getMessage());
      }
    } catch (InterruptedException e) {
      LOG.debug("no more checkpoints");
    }
  }

  private boolean isDue() throws InterruptedException {
    Duration every = settings.every();
    if (every != null) {
      return System.nanoTime() - lastSave >= every.toNanos();
    }
    List<ShardStatus> shards = client.status();
    return (shards.get(0).numExamples() - lastExamples) / (double) numRows
        >= settings.everyEpochs();
  }

  private void save(boolean haveWorkersEnded) throws InterruptedException {
    long start = System.nanoTime();
    long examples;
    List<Long> bytes;
    client.hold();
    try {
      if (haveWorkersEnded ? !isDone() : !awaitCut()) {
        return;
      }
      examples = client.status().get(0).numExamples();
      bytes = client.freeze(number);
    } finally {
      client.release();
    }
    lastExamples = examples;
    long stoodStill = System.nanoTime() - start;
    if (directory.write(
        examples,
        fingerprint,
        bytes.size(),
        (shard, out) -> client.fetchState(shard, number, bytes.get(shard), out))) {
      numWritten++;
      LOG.info(
          "checkpoint {} after {} epochs; workers paused for {} ms",
          numWritten,
          (double) examples / numRows,
          TimeUnit.NANOSECONDS.toMillis(stoodStill));
    }
  }

  private boolean isDone() throws InterruptedException {
    return client.cut().stream().allMatch(shard -> shard.progress() == RunPhase.DONE);
  }

  /** Whether everybody waits at the same place; false if the run is over or it takes too long. */
  private boolean awaitCut() throws InterruptedException {
    long deadline = System.nanoTime() + maxWait.toNanos();
    while (System.nanoTime() < deadline) {
      List<ShardCut> shards = client.cut();
      if (shards.stream().anyMatch(shard -> shard.progress() != RunPhase.RUNNING)) {
        return false;
      }
      if (ShardCut.isConsistent(shards)) {
        return true;
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    LOG.warn("no checkpoint: workers did not reach the barrier within {} s", maxWait.toSeconds());
    return false;
  }

  @Override
  public void close() throws InterruptedException {
    timer.shutdownNow();
    boolean unused = timer.awaitTermination(5, TimeUnit.SECONDS);
  }
}
