package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.linear.Softmax;
import dev.triptych.core.family.mlp.MultilayerPerceptron;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.loss.Losses;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.ModelFamily;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A model and its penalty, before the size of the data is known.
 *
 * @param name a loss, one of the constants of this class, or {@code class:NAME}
 * @param factors of a factorization machine or a matrix factorization
 * @param layers of a multilayer perceptron
 * @param intercept null leaves it to {@link ProblemDefaults}
 */
public record ModelSpec(
    String name,
    int factors,
    double initScale,
    List<Integer> layers,
    double lambda,
    double elasticNet,
    @Nullable Boolean intercept) {
  public static final String SOFTMAX = "softmax";
  public static final String MACHINE = "fm";
  public static final String MACHINE_REGRESSION = "fm-regression";
  public static final String RATINGS = "mf";
  public static final String NETWORK = "mlp";

  public ModelSpec {
    layers = List.copyOf(layers);
  }

  public boolean isUserDefined() {
    return name.startsWith(UserDefined.PREFIX);
  }

  public boolean isRatings() {
    return name.equals(RATINGS);
  }

  public boolean hasFactors() {
    return List.of(MACHINE, MACHINE_REGRESSION, RATINGS).contains(name);
  }

  /** Returns true if {@code train} keeps the model from overfitting by default. */
  boolean isFlexible() {
    return isRatings() || ModelFamily.of(smallest()).has(ModelFamily.Trait.OVERFITS);
  }

  /** Returns a model of this kind before the data is known; not for ratings. */
  Model smallest() {
    return name.equals(NETWORK)
        ? build(layers.get(0), 1, false)
        : isUserDefined() ? UserDefined.named(name).smallest() : build(1, 2, false);
  }

  /** Returns the layers as {@code --layers} takes them. */
  public String sizes() {
    return layers.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  /** Returns the kind of label that the model takes. */
  public LabelKind labelKind() {
    return switch (name) {
      case SOFTMAX, NETWORK -> LabelKind.CLASS;
      case MACHINE -> LabelKind.BINARY;
      case MACHINE_REGRESSION, RATINGS -> LabelKind.REAL;
      default -> isUserDefined() ? UserDefined.named(name).labelKind() : linearLoss().labelKind();
    };
  }

  /** Returns a lower bound, since the number of classes is not known before loading. */
  int weightsPerFeature() {
    return name.equals(NETWORK) ? layers.get(1) : hasFactors() ? factors + 1 : 1;
  }

  /** Estimates the cost of a stored value, relative to a linear model. */
  double costPerValue() {
    return costPerValue(name.equals(NETWORK) ? layers.get(1) : hasFactors() ? factors : 1);
  }

  static double costPerValue(int numFactors) {
    return Math.max(1, numFactors / 4.0);
  }

  /**
   * Returns the model for loaded data; throws {@link InvalidInputException} if they do not match.
   */
  Model build(int numFeatures, int numClasses, boolean hasIntercept) {
    try {
      return switch (name) {
        case SOFTMAX -> new Softmax(numClasses, numFeatures, hasIntercept);
        case MACHINE ->
            new FactorizationMachine(new LogisticLoss(), numFeatures, factors, initScale);
        case MACHINE_REGRESSION ->
            new FactorizationMachine(new SquaredLoss(), numFeatures, factors, initScale);
        case NETWORK -> network(numFeatures, numClasses - 1);
        default ->
            isUserDefined()
                ? UserDefined.named(name).model(numFeatures, hasIntercept)
                : new LinearModel(linearLoss(), numFeatures, hasIntercept);
      };
    } catch (InvalidInputException e) {
      throw e;
    } catch (IllegalArgumentException e) {
      throw new InvalidInputException("--problem " + name + ": " + e.getMessage(), e);
    }
  }

  private Loss linearLoss() {
    return Losses.byName(name).orElseThrow();
  }

  private Model network(int numFeatures, int largestLabel) {
    require(
        layers.get(0) == numFeatures,
        "--layers %s: the data has %d features, the first layer %d",
        sizes(),
        numFeatures,
        layers.get(0));
    int numClasses = layers.get(layers.size() - 1);
    require(
        largestLabel < numClasses,
        "--layers %s: the data has a label %d; expected labels from 0 to %d",
        sizes(),
        largestLabel,
        numClasses - 1);
    return new MultilayerPerceptron(layers.stream().mapToInt(Integer::intValue).toArray());
  }
}
