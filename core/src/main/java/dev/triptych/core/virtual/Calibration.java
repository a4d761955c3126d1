package dev.triptych.core.virtual;

import static dev.triptych.core.InvalidInputException.require;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * How real runs of one problem differed from a cluster's general {@link Costs}.
 *
 * @param numWeights of the model, which identifies the problem
 * @param plans corrections by {@link #ASYNC}, {@link #GOSSIP}, {@link #MODEL_PARALLEL} or {@link
 *     #sync}
 */
public record Calibration(long numWeights, Map<String, Correction> plans) {
  public static final String ASYNC = "async";
  public static final String GOSSIP = "gossip";
  public static final String MODEL_PARALLEL = "sync-model";

  public Calibration {
    plans = Collections.unmodifiableMap(new TreeMap<>(plans));
  }

  /** Returns the name of data-parallel sync mode with an aggregation, such as {@code tree}. */
  public static String sync(String aggregation) {
    return "sync-" + aggregation;
  }

  /**
   * The costs of one plan.
   *
   * @param gradient factor on the compute costs; a straggler multiplies this part alone
   * @param messages factor on the software costs
   * @param step further seconds per step and worker, such as the optimizer's update
   * @param start further seconds per run, such as computing feature statistics
   */
  public record Correction(double gradient, double messages, double step, double start) {
    public static final Correction NONE = new Correction(1, 1, 0, 0);

    public Correction {
      requireFactor("gradient", gradient);
      requireFactor("messages", messages);
      Costs.requireTime("step", step);
      Costs.requireTime("start", start);
    }

    private static void requireFactor(String field, double factor) {
      require(
          factor >= 0 && Double.isFinite(factor),
          "%s: expected a factor, not negative, got %s",
          field,
          factor);
    }
  }
}
