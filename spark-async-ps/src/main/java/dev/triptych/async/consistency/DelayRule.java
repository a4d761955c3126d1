package dev.triptych.async.consistency;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.OptionName;
import java.io.Serializable;
import java.util.Arrays;
import java.util.List;

/**
 * What a shard does with a gradient of delay τ: the number of updates it has applied since the
 * worker read the weights that the gradient was computed from. Every rule leaves a gradient of
 * delay 0 alone, so none changes anything under bsp or with one worker.
 *
 * @param parameter as its kind describes it; 0 if it has none
 */
public record DelayRule(Kind kind, double parameter) implements Serializable {
  private static final double DEFAULT_COMPENSATION = 0.04;

  /** The rules, in the order of the documentation. */
  public enum Kind implements OptionName {
    /** Old gradients count like new ones. */
    NONE(""),
    /**
     * α/(1+τ): DynSGD (Jiang, Cui, Zhang, Yu: Heterogeneity-aware Distributed Parameter Servers,
     * SIGMOD 2017, section 4).
     */
    INVERSE(""),
    /**
     * α·min(1, n/τ): full steps up to a delay of n, which n equally fast workers never exceed, and
     * smaller ones beyond (Mishchenko, Bach, Even, Woodworth: Asynchronous SGD Beats Minibatch SGD
     * Under Arbitrary Delays, NeurIPS 2022, arXiv 2206.07638, the delay-adaptive step sizes).
     */
    MISHCHENKO(""),
    /**
     * α up to a delay of the concurrency n, min(α, 1/(4Lτ)) beyond (Koloskova, Stich, Jaggi:
     * Sharper Convergence Guarantees for Asynchronous SGD for Distributed and Federated Learning,
     * NeurIPS 2022, arXiv 2206.08307, delay-adaptive step sizes). L is 0 if unknown; then α(0) is
     * taken for 1/L.
     */
    KOLOSKOVA("[:L]"),
    /**
     * Gradients of delay τ ≥ R are discarded, and their worker starts anew from the newest weights
     * (Maranjyan, Tyurin, Richtárik: Ringmaster ASGD, ICML 2025, arXiv 2501.16168, the algorithm
     * without stopping calculations). R = 1 is serial SGD by whoever comes first.
     */
    RINGMASTER(":R"),
    /**
     * g + λ g⊙g⊙(w − w_read): a first-order correction of the gradient to the weights it is applied
     * to, with g⊙g for the diagonal of the Hessian (Zheng et al.: Asynchronous Stochastic Gradient
     * Descent with Delay Compensation, ICML 2017, DC-ASGD with constant λ). That is right in the
     * mean where the loss is a negative log-likelihood. The shard keeps for each worker what it
     * last sent, at the positions it sent.
     */
    DC_ASGD("[:LAMBDA]"),
    /**
     * Gradients of delay τ > B are dropped: the step size 0 that Koloskova, Stich, Jaggi allow for
     * gradients beyond the concurrency. The same as {@link #RINGMASTER} with R = B+1.
     */
    DROP(":BOUND");

    /** How the parameter is written; in brackets if it may be left out. */
    private final String suffix;

    Kind(String suffix) {
      this.suffix = suffix;
    }
  }

  public DelayRule {
    double p = parameter;
    switch (kind) {
      case NONE, INVERSE, MISHCHENKO -> check(p == 0, "%s has no parameter", kind.optionName());
      case KOLOSKOVA -> check(p >= 0 && Double.isFinite(p), "L must be positive, got %s", p);
      case RINGMASTER -> check(p >= 1, "the threshold R must be at least 1, got %s", (long) p);
      case DC_ASGD -> check(p > 0 && Double.isFinite(p), "λ must be positive, got %s", p);
      case DROP -> check(p >= 0, "the bound must not be negative, got %s", (long) p);
    }
  }

  /** Returns the rule under which old gradients count like new ones. */
  public static DelayRule none() {
    return new DelayRule(Kind.NONE, 0);
  }

  /** Returns how each rule is written. */
  public static List<String> forms() {
    return Arrays.stream(Kind.values()).map(kind -> kind.optionName() + kind.suffix).toList();
  }

  /**
   * Returns the rule called {@code name} or {@code name:parameter}.
   *
   * @throws IllegalArgumentException if there is none; the message says what was expected
   */
  public static DelayRule parse(String text) {
    String[] parts = text.split(":", 2);
    for (Kind kind : Kind.values()) {
      boolean fits = parts.length == 2 ? !kind.suffix.isEmpty() : !kind.suffix.startsWith(":");
      if (fits && kind.optionName().equals(parts[0])) {
        return new DelayRule(kind, parameter(kind, parts.length == 2 ? parts[1] : ""));
      }
    }
    throw new IllegalArgumentException(
        "expected one of " + String.join(", ", forms()) + ", got \"" + text + "\"");
  }

  private static double parameter(Kind kind, String text) {
    try {
      return switch (kind) {
        case NONE, INVERSE, MISHCHENKO -> 0;
        case KOLOSKOVA -> text.isEmpty() ? 0 : Double.parseDouble(text);
        case DC_ASGD -> text.isEmpty() ? DEFAULT_COMPENSATION : Double.parseDouble(text);
        case RINGMASTER, DROP -> (double) Long.parseLong(text);
      };
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          "expected a number after \"" + kind.optionName() + ":\", got \"" + text + "\"", e);
    }
  }

  /**
   * Returns the step size for one gradient.
   *
   * @param stepSize α as the schedule says now
   * @param initialStepSize α(0)
   * @param delay τ ≥ 0
   * @param numWorkers n
   */
  public double stepSize(double stepSize, double initialStepSize, long delay, int numWorkers) {
    return switch (kind) {
      case NONE, RINGMASTER, DC_ASGD, DROP -> stepSize;
      case INVERSE -> stepSize / (1.0 + delay);
      case MISHCHENKO -> delay <= numWorkers ? stepSize : stepSize * numWorkers / delay;
      case KOLOSKOVA -> {
        double limit = (parameter > 0 ? 1 / parameter : initialStepSize) / (4.0 * delay);
        yield delay <= numWorkers ? stepSize : Math.min(stepSize, limit);
      }
    };
  }

  /**
   * Returns true if {@link #stepSize} ever changes α, which FTRL-proximal does not bear. If it
   * does, it changes that of the oldest gradient.
   */
  public boolean changesStepSize() {
    return stepSize(1, 1, Long.MAX_VALUE, 1) != 1;
  }

  /** Returns true if a gradient of delay τ is not applied at all. */
  public boolean discards(long delay) {
    return kind == Kind.DROP ? delay > parameter : kind == Kind.RINGMASTER && delay >= parameter;
  }

  /** Returns λ of {@link Kind#DC_ASGD}, or 0: then the shard remembers nothing of what it sent. */
  public double compensation() {
    return kind == Kind.DC_ASGD ? parameter : 0;
  }

  /** Returns the text that {@link #parse} takes, and that stored shards have. */
  @Override
  public String toString() {
    if (kind == Kind.RINGMASTER || kind == Kind.DROP) {
      return kind.optionName() + ":" + (long) parameter;
    }
    return kind.optionName() + (parameter > 0 ? ":" + parameter : "");
  }
}
