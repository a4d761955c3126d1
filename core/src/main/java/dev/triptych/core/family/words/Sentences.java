package dev.triptych.core.family.words;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.MemoryPlan;
import dev.triptych.core.plan.Method;
import dev.triptych.core.plan.ReplicaCosts;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.plan.Replicas;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.plan.RowKind;
import dev.triptych.core.plan.Safeguards;
import dev.triptych.core.plan.ValidationRequest;
import java.util.Objects;

/**
 * The rules for {@link dev.triptych.core.data.TokenRows}, which only replicas train. Internal;
 * public for their loader.
 */
public record Sentences(SkipGram model) implements RowKind {
  /** Refuses a vocabulary that no plan has room for, before the driver collects it. */
  public static void checkSize(long numWords, int vectorSize, Resources resources) {
    new WordMemory(numWords, vectorSize, resources).checkVocabulary();
  }

  @Override
  public boolean hasFeaturesAndLabels() {
    return false;
  }

  /** The columns of sentences are positions. */
  @Override
  public int numFeatures(int numColumns) {
    return model.numWords();
  }

  @Override
  public String describe(DataSummary data) {
    return Choice.text(
        "%,d sentences, %,d tokens, %,d words", data.numRows(), data.numStored(), model.numWords());
  }

  /** By default, sentences are held out only for a scored trace. */
  @Override
  public Safeguards safeguards(Request given, long numRows, long numTokens) {
    Request request = withReplicas(given);
    ValidationRequest asked = request.validationRequest();
    boolean validates =
        request.output().isScored()
            || asked.hasValidationRows()
            || asked.validationFraction() != null;
    // The pairs of a sentence store about twice as much as its tokens.
    return new Safeguards(
        request,
        validates
            ? Safeguards.heldOut(request, true, numRows, 2 * numTokens, 1.0 / 50)
            : new Choice<>(0L, "rare words need all their sentences"),
        true);
  }

  @Override
  public ExampleBlock forValidation(ExampleBlock heldOut) {
    return model.pairs(heldOut);
  }

  /** A token has several pairs, and a step a turn for each core. Messages hold all vectors. */
  @Override
  public Replicas replicas(Request given, Layout.Input input, Resources resources) {
    Request request = withReplicas(given);
    int width = model.parametersPerFeature();
    return Replicas.required(
        request,
        new ReplicaCosts(
            request.method().family(),
            input.numRows(),
            input.numStored(),
            model.numFeatures(),
            width,
            0,
            model.pairsPerToken() * (40 + 1.2 * width),
            ReplicaCosts.BARRIERS * (1 + resources.slotsPerExecutor()) / 2,
            resources,
            MemoryPlan.BYTES_PER_VALUE * input.numStored(),
            true,
            false,
            null));
  }

  /** Returns the request with mini-batches in sync mode, and refuses the settings of workers. */
  private static Request withReplicas(Request given) {
    ReplicaRequest asked = given.replicas();
    String conflict = asked == null ? "model parallelism" : asked.conflict();
    require(
        conflict == null
            && !(given.validationRequest().isAlgorithmSet() && given.method().isLbfgs()),
        "%s: not supported by Word2Vec, whose replicas take their own steps; clear it, and set %s to choose their number",
        Objects.requireNonNullElse(conflict, "syncAlgorithm or localPasses"),
        Setting.MODEL_REPLICAS);
    return given.method().isLbfgs()
        ? given.with(
            new Method(Method.Family.SGD, "sync, sgd", false, 1), given.validationRequest())
        : given;
  }
}
