package dev.triptych.core.training;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.OuterStep;
import dev.triptych.core.optimizer.StepSize;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What a replica does between two exchanges.
 *
 * @param steps the mini-batch, step size and optimizer of one local step
 * @param count of local steps
 * @param cores into how many parts a mini-batch is split
 * @param gain multiplies the step size, to make up for averaging over the replicas
 * @param isSparse whether it pays to track the features that a mini-batch touches
 * @param sendsKeys whether it pays to exchange only the weights that a round touches
 * @param fusedSteps 0 for one update per mini-batch. Otherwise each core updates its own copy after
 *     every row, and the copies are averaged after at most so many mini-batches
 */
public record LocalSteps(
    Steps steps,
    int count,
    int cores,
    double gain,
    boolean isSparse,
    boolean sendsKeys,
    int fusedSteps,
    MergeRule merge,
    LocalTrainer.Factory trainers)
    implements LocalWork {
  /** Keys of a checkpoint's manifest and of a run's settings. */
  public static final String COUNT = "steps-per-exchange";

  public static final String CORES = "replica-cores";
  public static final String GAIN = "replica-gain";

  /** Ends the name of a mode's measured costs. */
  public static final String COSTS_SUFFIX = "-replicas";

  public LocalSteps {
    check(
        count >= 1 && cores >= 1 && gain > 0,
        "expected positive values, got %s",
        List.of(count, cores, gain));
    check(
        steps.optimizer().averages(),
        "expected an averaging optimizer, got %s",
        steps.optimizer().name());
  }

  /** Returns the steps of a trainer, to which all local steps of a round are one mini-batch. */
  public Steps outer(double stepSize) {
    return new Steps(
        Math.multiplyExact(count, steps.batchSize()),
        StepSize.constant(stepSize),
        new OuterStep(),
        this,
        false);
  }

  @Override
  public LocalTrainer open(Objective objective, BatchStream batches, Cores lent) {
    return keepsTable(objective) && fusedSteps == 0
        ? new TableReplica(objective, this, lent, new TableGradientStep(objective, this, lent))
        : trainers.create(objective, this, batches, lent);
  }

  @Override
  public boolean keepsTable(Objective objective) {
    return !changesAll(objective) && trainers.allowsTable(objective);
  }

  /** Returns the step size after some epochs, with its gain. */
  double stepSize(double epochs) {
    return gain * steps.stepSize().at(epochs);
  }

  /** Returns false if a step changes only the weights of the features that its rows store. */
  boolean changesAll(Objective objective) {
    return !isSparse || objective.hasPenalty();
  }

  @Override
  public Steps inner(Steps outer) {
    return steps;
  }

  @Override
  public int perHost(int numSlots) {
    return 1;
  }

  @Override
  public boolean sendsChanges() {
    return true;
  }

  @Override
  public int numVectors(int weightsPerFeature) {
    return ModelReplica.numFullGradients(cores, isSparse, weightsPerFeature);
  }

  @Override
  public String costsName(String mode) {
    return mode + COSTS_SUFFIX;
  }

  @Override
  public Map<String, String> inWords() {
    Map<String, String> words = new TreeMap<>(merge.inWords());
    words.put(COUNT, String.valueOf(count));
    words.put(CORES, String.valueOf(cores));
    words.put(GAIN, String.valueOf(gain));
    return words;
  }
}
