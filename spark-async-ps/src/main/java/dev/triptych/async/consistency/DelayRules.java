package dev.triptych.async.consistency;

import java.util.List;
import java.util.function.Function;

/** The delay rules by name. A new rule is a new class and one entry here. */
public final class DelayRules {
  private static final List<Form> FORMS =
      List.of(
          new Form("none", parameter -> new NoDelayRule()),
          new Form("inverse", parameter -> new InverseRule()),
          new Form("mishchenko", parameter -> new MishchenkoRule()),
          new Form("koloskova[:L]", parameter -> new KoloskovaRule(numberOr(0, parameter))),
          new Form("ringmaster:R", parameter -> new RingmasterRule(Long.parseLong(parameter))),
          new Form("dc-asgd[:LAMBDA]", parameter -> new CompensationRule(numberOr(.04, parameter))),
          new Form("drop:BOUND", parameter -> new DropRule(Long.parseLong(parameter))));

  private DelayRules() {}

  /**
   * How a rule is written.
   *
   * @param text {@code name}, {@code name:parameter}, or {@code name[:parameter]} if it may be left
   *     out
   * @param rule made of the parameter, which is empty if it was left out
   */
  private record Form(String text, Function<String, DelayRule> rule) {
    boolean matches(String name, boolean hasParameter) {
      return name.equals(text.replaceFirst("\\[?:.*", ""))
          && (text.contains("[") || text.contains(":") == hasParameter);
    }
  }

  /** How each rule is written, in the order of the documentation. */
  public static List<String> forms() {
    return FORMS.stream().map(Form::text).toList();
  }

  /** Old gradients count like new ones. */
  public static DelayRule none() {
    return new NoDelayRule();
  }

  /**
   * The rule called {@code name} or {@code name:parameter}.
   *
   * @throws IllegalArgumentException if there is none; the message says what was expected
   */
  public static DelayRule parse(String text) {
    int colon = text.indexOf(':');
    String name = colon < 0 ? text : text.substring(0, colon);
    String parameter = colon < 0 ? "" : text.substring(colon + 1);
    for (Form form : FORMS) {
      if (form.matches(name, colon >= 0)) {
        try {
          return form.rule().apply(parameter);
        } catch (NumberFormatException e) {
          throw new IllegalArgumentException(
              "expected a number after \"" + name + ":\", got \"" + parameter + "\"", e);
        }
      }
    }
    throw new IllegalArgumentException(
        "expected one of " + String.join(", ", forms()) + ", got \"" + text + "\"");
  }

  private static double numberOr(double otherwise, String parameter) {
    return parameter.isEmpty() ? otherwise : Double.parseDouble(parameter);
  }

  /** Old gradients count like new ones. */
  private record NoDelayRule() implements DelayRule {
    @Override
    public String toString() {
      return "none";
    }
  }

  /**
   * α/(1+τ): DynSGD (Jiang, Cui, Zhang, Yu: Heterogeneity-aware Distributed Parameter Servers,
   * SIGMOD 2017, section 4).
   */
  private record InverseRule() implements DelayRule {
    @Override
    public double stepSize(double stepSize, double initialStepSize, long delay, int numWorkers) {
      return stepSize / (1.0 + delay);
    }

    @Override
    public String toString() {
      return "inverse";
    }
  }

  /**
   * α·min(1, n/τ): full steps up to a delay of n, which n equally fast workers never exceed, and
   * smaller ones beyond (Mishchenko, Bach, Even, Woodworth: Asynchronous SGD Beats Minibatch SGD
   * Under Arbitrary Delays, NeurIPS 2022, arXiv 2206.07638, the delay-adaptive step sizes).
   */
  private record MishchenkoRule() implements DelayRule {
    @Override
    public double stepSize(double stepSize, double initialStepSize, long delay, int numWorkers) {
      return delay <= numWorkers ? stepSize : stepSize * numWorkers / delay;
    }

    @Override
    public String toString() {
      return "mishchenko";
    }
  }

  /**
   * α up to a delay of the concurrency n, min(α, 1/(4Lτ)) beyond (Koloskova, Stich, Jaggi: Sharper
   * Convergence Guarantees for Asynchronous SGD for Distributed and Federated Learning, NeurIPS
   * 2022, arXiv 2206.08307, delay-adaptive step sizes).
   *
   * @param smoothness L; 0 if unknown, then α(0) is taken for 1/L
   */
  private record KoloskovaRule(double smoothness) implements DelayRule {
    public KoloskovaRule {
      if (!(smoothness >= 0) || Double.isInfinite(smoothness)) {
        throw new IllegalArgumentException("L must be positive, got " + smoothness);
      }
    }

    @Override
    public double stepSize(double stepSize, double initialStepSize, long delay, int numWorkers) {
      if (delay <= numWorkers) {
        return stepSize;
      }
      double inverseSmoothness = smoothness > 0 ? 1 / smoothness : initialStepSize;
      return Math.min(stepSize, inverseSmoothness / (4.0 * delay));
    }

    @Override
    public String toString() {
      return smoothness > 0 ? "koloskova:" + smoothness : "koloskova";
    }
  }

  /**
   * Gradients of delay τ ≥ R are discarded, and their worker starts anew from the newest weights
   * (Maranjyan, Tyurin, Richtárik: Ringmaster ASGD, ICML 2025, arXiv 2501.16168, the algorithm
   * without stopping calculations). R = 1 is serial SGD by whoever comes first.
   *
   * @param threshold R ≥ 1
   */
  private record RingmasterRule(long threshold) implements DelayRule {
    public RingmasterRule {
      if (threshold < 1) {
        throw new IllegalArgumentException("the threshold R must be at least 1, got " + threshold);
      }
    }

    @Override
    public boolean discards(long delay) {
      return delay >= threshold;
    }

    @Override
    public String toString() {
      return "ringmaster:" + threshold;
    }
  }

  /**
   * g + λ g⊙g⊙(w − w_read): a first-order correction of the gradient to the weights it is applied
   * to, with g⊙g for the diagonal of the Hessian (Zheng et al.: Asynchronous Stochastic Gradient
   * Descent with Delay Compensation, ICML 2017, DC-ASGD with constant λ). That is right in the mean
   * where the loss is a negative log-likelihood. The shard keeps for each worker what it last sent,
   * at the positions it sent.
   *
   * @param compensation λ > 0
   */
  private record CompensationRule(double compensation) implements DelayRule {
    public CompensationRule {
      if (!(compensation > 0) || Double.isInfinite(compensation)) {
        throw new IllegalArgumentException("λ must be positive, got " + compensation);
      }
    }

    @Override
    public String toString() {
      return "dc-asgd:" + compensation;
    }
  }

  /**
   * Gradients of delay τ > B are dropped: the step size 0 that Koloskova, Stich, Jaggi (NeurIPS
   * 2022, arXiv 2206.08307) allow for gradients beyond the concurrency. The same as {@link
   * DelayRules.RingmasterRule} with R = B+1.
   *
   * @param bound B ≥ 0
   */
  private record DropRule(long bound) implements DelayRule {
    public DropRule {
      if (bound < 0) {
        throw new IllegalArgumentException("the bound must not be negative, got " + bound);
      }
    }

    @Override
    public boolean discards(long delay) {
      return delay > bound;
    }

    @Override
    public String toString() {
      return "drop:" + bound;
    }
  }
}
