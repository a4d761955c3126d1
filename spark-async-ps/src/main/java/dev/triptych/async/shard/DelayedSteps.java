package dev.triptych.async.shard;

import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.RunPhase;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Request.Pull;
import dev.triptych.async.protocol.Request.Push;
import dev.triptych.async.protocol.Selection;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.shard.Steps.Step;
import dev.triptych.async.shard.TrainingRecord.Counter;
import dev.triptych.core.state.StateReader;
import dev.triptych.core.state.StateWriter;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Steps under a {@link DelayRule}, which may make the step of an old gradient smaller, correct the
 * gradient or discard it. A discarded one counts as taken: the worker's clock advances and its
 * examples count towards the budget, so that an epoch costs the same number of gradients under
 * every rule and the run ends even if all are discarded. It is no update: the version stays.
 */
final class DelayedSteps extends Steps {
  private static final SavedRecords<SentWeights> SENT = SavedRecords.of(SentWeights.class);

  private final DelayRule rule;
  // By worker, if the rule compares them with the weights that the gradient meets.
  private final Map<Integer, SentWeights> sent = new TreeMap<>();

  DelayedSteps(ShardSettings settings, WorkerTable workers, TrainingRecord record) {
    super(settings, workers, record);
    rule = settings.delayRule();
  }

  @Override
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

  @Override
  void sent(Pull pull, Answer.Weights weights) {
    if (rule.compensation() > 0 && weights.progress() != RunPhase.DIVERGED) {
      double[] copy = new double[weights.values().remaining()];
      weights.values().duplicate().get(copy);
      sent.put(
          pull.worker(), new SentWeights(pull.worker(), weights.version(), pull.selection(), copy));
    }
  }

  @Override
  long allocatedBytes() {
    return sent.values().stream().mapToLong(each -> 8L * each.values().length).sum();
  }

  @Override
  void read(StateReader in) throws IOException {
    int length = settings.length();
    for (SentWeights read : SENT.readAll(in, settings.numWorkers())) {
      SavedRecords.require(
          read.selection().fits(length) && read.values().length == read.selection().count(length),
          "sent weights that do not fit");
      sent.put(read.worker(), read);
    }
  }

  @Override
  void writeTo(StateWriter out) throws IOException {
    SENT.writeAll(sent.values(), out);
  }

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
