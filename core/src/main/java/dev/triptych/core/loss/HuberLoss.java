package dev.triptych.core.loss;

/**
 * With r = s − y: ½r² for |r| ≤ δ, δ(|r| − ½δ) beyond; y real. Squared for small residuals, linear
 * for outliers (Huber, Robust estimation of a location parameter, 1964). δ = 1.35 σ keeps 95 % of
 * the efficiency under Gaussian noise of standard deviation σ.
 */
public final class HuberLoss extends NamedLoss {
  /** δ/σ. */
  public static final double DELTA = 1.35;

  private final double noise;

  /** Creates the loss for σ = 1. */
  public HuberLoss() {
    this(1);
  }

  public HuberLoss(double noise) {
    super("huber", LabelKind.REAL, 1);
    this.noise = noise;
  }

  /** Returns σ. */
  public double noise() {
    return noise;
  }

  @Override
  public double value(double score, double label) {
    double residual = Math.abs(score - label);
    double delta = DELTA * noise;
    return residual <= delta ? 0.5 * residual * residual : delta * (residual - 0.5 * delta);
  }

  @Override
  public double derivative(double score, double label) {
    return Math.max(-DELTA * noise, Math.min(DELTA * noise, score - label));
  }
}
