package dev.triptych.core.family.fm;

import static dev.triptych.core.plan.Choice.text;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.linear.PenaltySearch;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.LabelSums;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.optimizer.SmoothedAdaGrad;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.FlexibleSteps;
import dev.triptych.core.plan.LinearPart;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Safeguards;
import dev.triptych.core.plan.ValidationRequest;
import dev.triptych.core.plan.Workload;
import dev.triptych.core.training.Cores;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.LocalTrainer;
import dev.triptych.core.training.TableReplica;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Factorization machines. */
record MachineFamily(FactorizationMachine model) implements ModelFamily {
  /**
   * The change of a row's score when each of its weights takes a full step in a random direction.
   */
  private static final double SCORE_PER_STEP = 0.3;

  @Override
  public Set<Trait> traits() {
    return Set.of(Trait.OVERFITS);
  }

  @Override
  public Loss scoreLoss() {
    return model.loss();
  }

  @Override
  public double[] constantWeights(LabelSums labels) {
    return labels.constantIntercepts(model.numParameters(), model.numPenalized(), model.offset());
  }

  @Override
  public double offset() {
    return model.offset();
  }

  @Override
  public @Nullable LinearPart linearPart() {
    return model.hasLinear() && model.hasIntercept() ? new WithoutFactors(model) : null;
  }

  private record WithoutFactors(FactorizationMachine machine) implements LinearPart {
    @Override
    public Model model() {
      return new LinearModel(machine.loss(), machine.numFeatures(), true);
    }

    @Override
    public double[] fit(ExampleBlock rows) {
      double[] linear = PenaltySearch.fit(model(), rows, MAX_WORK);
      double[] weights = new double[machine.numParameters()];
      for (int j = 0; j < linear.length; j++) {
        weights[j * machine.parametersPerFeature()] = linear[j];
      }
      weights[machine.numPenalized()] -= machine.offset();
      return weights;
    }
  }

  /**
   * An L2 penalty on the mean loss that suits common features erases the factors of all others, so
   * each row penalizes the factors that it uses instead, as in ALS with weighted regularization
   * (Zhou et al. 2008).
   */
  @Override
  public Objective penalized(Objective given, Safeguards safeguards, DataSummary data) {
    ValidationRequest asked = safeguards.request().validationRequest();
    WeightDecay decay = asked.weightDecay();
    if (safeguards.isActive()
        && !asked.isPenaltySet()
        && data.density() <= CostModel.MAX_SPARSE_DENSITY) {
      double deviation = Math.sqrt(Objects.requireNonNull(data.profile()).labels().variance(0));
      double strength = model.usualDecay(deviation).ofFactors();
      // Rounded, because a checkpoint must find the same penalty on any cluster.
      decay = new WeightDecay(new BigDecimal(strength, new MathContext(2)).doubleValue(), 0);
    }
    return decay == null
        ? given
        : given.withModel(model.withWeightDecay(decay)).withRegularizer(new Regularizer(0, 0));
  }

  @Override
  public List<Decision> penaltyLines(Request request) {
    WeightDecay decay = model.weightDecay();
    return decay.isNone()
        ? List.of()
        : List.of(
            new Decision(
                "Penalty",
                "weight decay "
                    + Choice.number(decay.ofFactors())
                    + " on the factors that each row uses, instead of L2",
                decay.equals(request.validationRequest().weightDecay())
                    ? "MLlib's params"
                    : "most features are rare"));
  }

  @Override
  public @Nullable FlexibleSteps steps(Safeguards safeguards) {
    return safeguards.smoothsSteps() ? new MachineSteps() : null;
  }

  @Override
  public LocalTrainer replica(
      Objective objective, LocalSteps local, BatchStream batches, Cores cores) {
    if (local.fusedSteps() == 0) {
      return ModelFamily.super.replica(objective, local, batches, cores);
    }
    SmoothedAdaGrad rule = (SmoothedAdaGrad) local.steps().optimizer();
    return new TableReplica(objective, local, cores, new FusedStep(model, rule, local, cores));
  }

  @Override
  public boolean allowsTable() {
    return true;
  }

  /** Once the factors overfit, they only get worse. */
  @Override
  public double patience(boolean isLongPass) {
    return isLongPass ? 1 : ModelFamily.super.patience(false);
  }

  @Override
  public int numFactors() {
    return model.numFactors();
  }

  @Override
  public String storedName() {
    return "factorization-machine";
  }

  @Override
  public Map<String, String> fingerprint() {
    return model.weightDecay().isNone()
        ? Map.of()
        : Map.of("weight-decay", text("%.6g", model.weightDecay().ofFactors()));
  }

  /** Trials on a sample would reward the step size that memorizes it, so the scale decides. */
  private static final class MachineSteps extends FlexibleSteps {
    @Override
    protected Choice<Double> stepSize(Workload work) {
      return new Choice<>(
          SCORE_PER_STEP * Math.sqrt(labelScale(work) / work.data().meanSquaredNorm()),
          "from the scale of the data");
    }

    /**
     * Follows an explicit step size, which keeps the first steps as long as they are by default.
     */
    @Override
    protected double rowGradient(Workload work, double stepSize) {
      DataSummary data = work.data();
      return Math.pow(labelScale(work), 1.5)
          * Math.sqrt(data.meanSquaredNorm() / data.valuesPerRow())
          * stepSize
          / stepSize(work).value();
    }

    @Override
    protected boolean canFuseSteps() {
      return true;
    }

    private static double labelScale(Workload work) {
      FeatureStatistics labels = new FeatureStatistics(1);
      labels.addLabels(work.sample());
      double deviation = Math.sqrt(labels.variance(0));
      return work.objective().model().labelKind() == LabelKind.REAL && deviation > 0
          ? deviation
          : 1;
    }
  }
}
