package dev.triptych.async.worker;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.protocol.ValueFormat;
import java.io.Serializable;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How a run's gradients and weights travel. What loses nothing (the smallest form of keys, names
 * for keys that were sent before) is always on; the rest is off unless asked for. Start at {@link
 * #plain}.
 *
 * @param values format of gradients; weights come in the same, but as float32 for int8
 * @param kktFilter whether small gradients of zero weights are kept back, for FTRL with λ₁ &gt; 0
 * @param pushEvery H: a worker pulls once, computes the gradients of H mini-batches at these
 *     weights and pushes their mean once (gradient accumulation). A push is one tick of its clock
 *     and one update, and counts the examples of all H mini-batches, so that epochs mean what they
 *     did. By the mean a push is the gradient of one mini-batch H times as large, and a step size
 *     keeps its meaning; whoever wants the sum multiplies it by H (Goyal et al., Accurate, Large
 *     Minibatch SGD, 2017). Local steps between pushes, as in Downpour SGD (Dean et al., NIPS 2012)
 *     with n_push = n_fetch = H, are not made here. H = 1 is bit for bit plain SGD
 * @param sparseMessages whether workers pull and push only the weights that a mini-batch touches;
 *     null leaves it to the planner
 */
public record Traffic(
    ValueFormat values, boolean kktFilter, int pushEvery, @Nullable Boolean sparseMessages)
    implements Serializable {
  /** Leaves the choice of sparse or dense messages to the planner. */
  public Traffic(ValueFormat values, boolean kktFilter, int pushEvery) {
    this(values, kktFilter, pushEvery, null);
  }

  public Traffic {
    require(pushEvery >= 1, "at least one mini-batch a push, got %d", pushEvery);
  }

  /** Doubles, all of them. */
  public static Traffic plain() {
    return new Traffic(ValueFormat.FLOAT64, false, 1);
  }

  /** Returns the same traffic with sparse or dense messages. */
  public Traffic withSparseMessages(boolean areSparse) {
    return new Traffic(values, kktFilter, pushEvery, areSparse);
  }

  /**
   * Format of pulled weights. A worker cannot correct what was lost in them, so one byte is too
   * little: 1/254 of a block's largest weight would hide most updates.
   */
  public ValueFormat weights() {
    return values == ValueFormat.INT8 ? ValueFormat.FLOAT32 : values;
  }

  /** What makes a worker's gradients smaller, or null if they are pushed as they are. */
  public @Nullable GradientCompressor compressor(int numParameters, double kktBound) {
    return values == ValueFormat.FLOAT64 && !kktFilter
        ? null
        : new GradientCompressor(this, numParameters, kktBound);
  }

  /** Adds what is not the default. */
  public void describe(Map<String, String> words) {
    if (values != ValueFormat.FLOAT64) {
      words.put("wire", values.optionName());
    }
    if (kktFilter) {
      words.put("kktFilter", "on");
    }
    if (pushEvery > 1) {
      words.put("push-every", pushEvery + " mini-batches");
    }
  }
}
