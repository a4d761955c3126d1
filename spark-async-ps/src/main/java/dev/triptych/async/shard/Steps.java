package dev.triptych.async.shard;

import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.RunPhase;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Request.Pull;
import dev.triptych.async.protocol.Request.Push;
import dev.triptych.async.protocol.Selection;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.shard.TrainingRecord.Counter;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Which step a gradient leads to, and when. This class takes a step for each gradient on its
 * arrival; {@link MeanSteps} is for bsp.
 *
 * <p>The {@link DelayRule} may make the step of an old gradient smaller, correct the gradient or
 * discard it. A discarded one counts as taken: the worker's clock advances and its examples count
 * towards the budget, so that an epoch costs the same number of gradients under every rule and the
 * run ends even if all are discarded. It is no update: the version stays.
 */
class Steps {

  final ShardSettings settings;
  final WorkerTable workers;
  final TrainingRecord record;
  private final DelayRule rule;

  // By worker, if the rule compares them with the weights that the gradient meets.
  private final Map<Integer, SentWeights> sent = new TreeMap<>();

  Steps(ShardSettings settings, WorkerTable workers, TrainingRecord record) {
    this.settings = settings;
    this.workers = workers;
    this.record = record;
    // Under bsp no gradient is old.
    this.rule = settings.consistency().averagesClocks() ? DelayRule.none() : settings.delayRule();
  }

  /** As the settings say. */
  static Steps of(ShardSettings settings, WorkerTable workers, TrainingRecord record) {
    return settings.consistency().averagesClocks()
        ? new MeanSteps(settings, workers, record)
        : new Steps(settings, workers, record);
  }

  /** The step to take now that this gradient is there, or null. */
  final @Nullable Step after(Push push, long now) {
    record.atLeast(Counter.CLOCK_GAP, workers.lead(push.worker()));
    if (record.hasDiverged()) {
      return null;
    }
    if (!push.gradient().isFinite()) {
      record.diverge(RequestCheck.infiniteValueOf(push));
      return null;
    }
    return stepAfter(push, now);
  }

  @Nullable Step stepAfter(Push push, long now) {
    long delay = record.shard().version() - push.versionRead();
    if (rule.discards(delay)) {
      record.add(Counter.DISCARDED, 1);
      record.addExamples(push.numExamples(), now);
      return null;
    }
    record.addStaleness(push);
    SentWeights read = sent.get(push.worker());
    Gradient gradient =
        read == null || read.version() != push.versionRead()
            ? push.gradient()
            : read.compensate(push.gradient(), record.shard().weights(), rule.compensation());
    double initial = settings.stepSize().initial();
    double size = rule.stepSize(record.stepSize(), initial, delay, settings.numWorkers());
    return new Step(gradient, size, push.numExamples());
  }

  /** The step for which only a worker was missing that has been removed or moved on, or null. */
  @Nullable Step afterRemoval() {
    return null;
  }

  /** With bsp, passes the clocks for which no worker will push here. */
  void skipEmptyClocks() {}

  /** A worker was sent these weights. */
  void sent(Pull pull, Answer.Weights weights) {
    if (rule.compensation() > 0 && weights.progress() != RunPhase.DIVERGED) {
      double[] copy = new double[weights.values().remaining()];
      weights.values().duplicate().get(copy);
      sent.put(
          pull.worker(), new SentWeights(pull.worker(), weights.version(), pull.selection(), copy));
    }
  }

  /** With bsp, after the first update, the weights before the last one; else null. */
  @Nullable PagedVector previousWeights() {
    return null;
  }

  /** Memory in bytes. */
  long allocatedBytes() {
    long bytes = 0;
    for (SentWeights each : sent.values()) {
      bytes += 8L * each.values().length;
    }
    return bytes;
  }

  /** Without a rule the state has no list of sent weights, not even an empty one. */
  void read(StateReader in) throws IOException {
    if (rule.equals(DelayRule.none())) {
      return;
    }
    int length = settings.length();
    for (SentWeights read : SavedRecords.readAll(SentWeights.class, in, settings.numWorkers())) {
      SavedRecords.require(
          read.selection().fits(length) && read.values().length == read.selection().count(length),
          "sent weights that do not fit");
      sent.put(read.worker(), read);
    }
  }

  void writeTo(StateWriter out) throws IOException {
    if (!rule.equals(DelayRule.none())) {
      SavedRecords.writeAll(sent.values(), out);
    }
  }

  /**
   * One step w ← w − α g.
   *
   * @param gradient g
   * @param size α
   * @param numExamples whose gradients are in g
   */
  record Step(Gradient gradient, double size, long numExamples) {}

  /**
   * What a worker was sent: w_read of the delay compensation.
   *
   * @param version of the shard when read
   * @param values in the order of the selection; never changed
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record SentWeights(int worker, long version, Selection selection, double[] values) {
    /**
     * g + λ g⊙g⊙(w − w_read), at the gradient's positions that were sent; the others stay.
     *
     * @param weights w of the slice now
     */
    Gradient compensate(Gradient gradient, PagedVector weights, double lambda) {
      double[] compensated = gradient.values().clone();
      int @Nullable [] pushed = gradient.positions();
      int @Nullable [] sent = selection.positions();
      int slot = 0;
      for (int k = 0; k < compensated.length; k++) {
        int position = pushed == null ? k : pushed[k];
        if (sent == null) {
          slot = position;
        } else {
          while (slot < sent.length && sent[slot] < position) {
            slot++;
          }
        }
        if (sent == null || (slot < sent.length && sent[slot] == position)) {
          double g = compensated[k];
          compensated[k] = g + lambda * g * g * (weights.get(position) - values[slot]);
        }
      }
      return pushed == null ? Gradient.dense(compensated) : Gradient.sparse(pushed, compensated);
    }
  }
}
