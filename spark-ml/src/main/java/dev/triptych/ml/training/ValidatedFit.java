package dev.triptych.ml.training;

import dev.triptych.core.Setting;
import dev.triptych.core.SettingMessage;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.LabelSums;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.metrics.Scorecard;
import dev.triptych.core.metrics.Validation;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.Safeguards;
import dev.triptych.core.plan.ValidationPlan;
import dev.triptych.core.training.EarlyStopping;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.training.ValidationHistory;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.checkpoint.ValidationCheckpoints;
import dev.triptych.spark.evaluate.ValidationRows;
import dev.triptych.spark.evaluate.Validator;
import dev.triptych.spark.files.HadoopConf;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.apache.hadoop.conf.Configuration;
import org.jspecify.annotations.Nullable;

/** Puts the validation results of a fit into its trace, and makes its best weights the result. */
record ValidatedFit(PlannedRun planned, ValidationRows rows, Validator validator) {
  /** Choosing among weights takes no training time. */
  private static final Progress FREE = new Progress(1, 0, 0, 0);

  /** A relative decrease of the validation loss between the last two checks. */
  private static final double WARN_ABOVE = 0.02;

  /** Creates the validator of a plan, with the state of the checkpoint that it resumes. */
  static ValidatedFit begin(
      PlannedRun planned, ValidationRows rows, ModeRunner mode, boolean resumesRefinement) {
    Plan plan = planned.plan();
    Configuration conf = HadoopConf.of(planned.data().blocks().context());
    Model model = plan.transform().objective().model();
    Checkpoints saving = mode.checkpoints();
    ValidationCheckpoints checkpoints =
        saving == null
            ? null
            : new ValidationCheckpoints(Setting.CHECKPOINT_DIR, saving.directory(), conf);
    Validator validator =
        new Validator(
            model, rows, Objects.requireNonNull(plan.validation()).patience(), checkpoints);
    QualityTarget target = plan.request().validationRequest().target();
    validator.stopAt(target == null ? null : target.inUnit(planned.labelUnit()));
    if (resumesRefinement) {
      validator.begin(Phase.REFINEMENT, ValidationPlan.LBFGS_PATIENCE);
    }
    String from = mode.resumeFrom();
    ValidationHistory.State saved =
        from == null
            ? null
            : new ValidationCheckpoints(Setting.RESUME, from, conf).read(model.numParameters());
    if (saved != null) {
      validator.restore(saved);
    } else if (checkpoints != null) {
      checkpoints.clear();
    }
    return new ValidatedFit(planned, rows, validator);
  }

  /** Records the loss on rows that must not influence the fit, such as the test set. */
  static ValidatedFit passive(PlannedRun planned, ValidationRows rows) {
    Model model = planned.plan().transform().objective().model();
    return new ValidatedFit(planned, rows, Validator.passive(model, rows));
  }

  private Objective objective() {
    return planned.plan().transform().objective();
  }

  /** Adds the checks of the current phase to its run, whose end is checked too. */
  TrainingRun annotate(TrainingRun run) {
    if (run.stopReason() == StopReason.DIVERGED) {
      return run;
    }
    TracePoint last = run.last();
    if (validator.resultAt(last.updates()) == null && run.weights() != null) {
      boolean unused = validator.check(last.progress(), run.collectedWeights());
    }
    return (validator.hasReachedTarget() ? run.withStopReason(StopReason.TARGET_REACHED) : run)
        .withTrace(
            run.trace().stream()
                .map(point -> point.withValidation(validator.resultAt(point.updates())))
                .toList());
  }

  /** Marks a fit by whether its final weights meet its target, whatever earlier weights did. */
  TrainingRun withCheckedTarget(TrainingRun run, @Nullable Double objective) {
    TracePoint last = run.last();
    boolean isMet =
        objective != null
            ? run.stopReason() == StopReason.TARGET_REACHED
                && (run.plan().phaseOf(last) != Phase.BEST_WEIGHTS || last.objective() <= objective)
            : last.validation() != null && validator.meetsTarget(last.validation());
    return isMet
        ? run.withStopReason(StopReason.TARGET_REACHED)
        : run.stopReason() == StopReason.TARGET_REACHED
            ? run.withStopReason(StopReason.COMPLETED)
            : run;
  }

  /** Validates the initial weights too, where they fit the driver. */
  TrainingRun withStart(TrainingRun run, long seed) {
    int length = objective().model().numParameters();
    if (length > CostModel.MAX_COLLECTED_WEIGHTS
        || run.trace().isEmpty()
        || run.trace().get(0).updates() > 0) {
      return run;
    }
    List<TracePoint> trace = new ArrayList<>(run.trace());
    double[] start = objective().initialWeights(seed).toArray(length);
    trace.set(0, trace.get(0).withValidation(validator.evaluate(start)));
    return run.withTrace(trace);
  }

  /** Returns the same run if it ends with the best weights, and otherwise adds them as a phase. */
  TrainingRun select(TrainingRun run) {
    double[] weights = validator.bestWeights();
    TracePoint best = bestPoint(run);
    if (weights == null) { // The trainer has kept the best weights, and returned them.
      validator.adopt(run.weights());
      return (best == null || best.equals(run.last())) ? run : repeat(run, best, run.weights());
    } else if (Arrays.equals(weights, run.weights())) {
      return run;
    }
    return (best != null && (best.testMetric() != null || planned.data().test() == null))
        ? repeat(run, best, weights)
        : planned.append(run, Phase.BEST_WEIGHTS, weights, FREE);
  }

  /** Returns null if the best weights are from before a resume, and the trace lacks them. */
  private @Nullable TracePoint bestPoint(TrainingRun run) {
    return run.trace().stream().filter(this::isBest).reduce((earlier, later) -> later).orElse(null);
  }

  private boolean isBest(TracePoint point) {
    return point.validation() != null && point.validation().loss() == validator.bestLoss();
  }

  /** Ends with an earlier point. A model-parallel run has tested its result at its last one. */
  private static TrainingRun repeat(
      TrainingRun run, TracePoint point, double @Nullable [] weights) {
    Double testMetric = point.testMetric() != null ? point.testMetric() : run.last().testMetric();
    TracePoint again =
        new TracePoint(FREE, point.objective(), testMetric).withValidation(point.validation());
    return run.followedBy(Phase.BEST_WEIGHTS, weights, List.of(again));
  }

  /** Drops the weakest factors while that lowers the validation loss. */
  TrainingRun withBestRank(TrainingRun run) {
    ModelFamily family = planned.plan().family();
    IntFunction<double[]> keeping =
        Objects.requireNonNull(family.truncation(run.collectedWeights()));
    double[] best = null;
    double loss = validator.bestLoss();
    for (int rank = family.numFactors();
        rank > 0 && loss <= (1 + EarlyStopping.MIN_GAIN) * validator.bestLoss(); ) {
      rank -= Math.max(1, rank / 8);
      double[] weights = keeping.apply(rank);
      loss = validator.evaluate(weights).loss();
      best = validator.offer(weights, loss) ? weights : best;
    }
    return best == null ? run : planned.append(run, Phase.BEST_WEIGHTS, best, FREE);
  }

  /** Replaces the weights by those of the family's linear part, unless they are clearly better. */
  TrainingRun atLeastLinear(TrainingRun run, long seed) {
    LinearFallback linear = new LinearFallback(planned.plan(), planned.data(), rows);
    double[] weights = linear.fit();
    Validation result = validator.evaluate(weights);
    if (!linear.isPreferred(validator.bestLoss(), result.loss(), bestEpochs(run), seed)) {
      return run;
    }
    validator.prefer(weights, result.loss());
    // The result from before a refit is the one that says something about new rows.
    double[] last = linear.gainsFromHeldOutRows() ? linear.refit() : weights;
    return withLast(planned.append(run, Phase.BEST_WEIGHTS, last, FREE), result);
  }

  private int bestEpochs(TrainingRun run) {
    TracePoint best = run.trace().stream().filter(this::isBest).findFirst().orElse(run.last());
    return (int) Math.max(1, Math.round(best.epochs()));
  }

  private static TrainingRun withLast(TrainingRun run, Validation result) {
    List<TracePoint> trace = new ArrayList<>(run.trace());
    trace.set(trace.size() - 1, run.last().withValidation(result));
    return run.withTrace(trace);
  }

  /**
   * Warns about a model that is no better than the best constant of the training rows. A
   * factorization machine or a network is replaced by it, given enough evidence. A convex model is
   * what its params define.
   *
   * @param keepsWeights true if they have reached a target, or learned from rows that this fit does
   *     not see
   */
  TrainingRun atLeastConstant(
      TrainingRun run, boolean keepsWeights, Consumer<SettingMessage> warnings) {
    Model model = objective().model();
    LabelSums heldOut = rows.labels(model.labelKind());
    ModelFamily family = ModelFamily.of(model);
    double minority = family.rows().numInformative(heldOut);
    boolean canRank = ValidationPlan.canRank(minority, rows.size().numRows());
    boolean isPlanned = !planned.plan().safeguards().heldOut().reason().equals(Choice.SET);
    if (!canRank && isPlanned && planned.plan().finish().triesLinear()) {
      return run; // Weak evidence has left the linear model.
    } else if (!canRank) {
      warnings.accept(
          new SettingMessage(
              "the choice of the weights is unreliable, because the rarer labels have only about %d of the validation rows; validate on more rows, or on none",
              Math.round(minority)));
      return run;
    }
    // No constant has a lower loss than the validation rows' own, which needs no Spark job.
    if (run.weights() == null || beats(family.constantWeights(heldOut))) {
      return run;
    }
    double[] constant =
        family.constantWeights(ValidationRows.labels(planned.data().blocks(), model.labelKind()));
    if (beats(constant)) {
      return run;
    } else if (keepsWeights
        || family.has(ModelFamily.Trait.CONVEX)
        || minority < ValidationPlan.AMPLE_MINORITY
        || restsOnCopies()) {
      warnings.accept(
          new SettingMessage(
              "the validation loss is no lower than that of a constant; try a stronger penalty or more informative features"));
      return run;
    }
    warnings.accept(
        new SettingMessage(
            "the model is a constant, because no epoch predicted the %d validation rows better; add rows or more informative features, or set %s to 0 to keep the trained weights",
            rows.size().numRows(), Setting.VALIDATION));
    return planned.append(run, Phase.BEST_WEIGHTS, Objects.requireNonNull(constant), FREE);
  }

  /** A few copied rows are weaker evidence than the linear model's own cross-validation. */
  private boolean restsOnCopies() {
    return planned.plan().finish().triesLinear()
        && planned.plan().safeguards().split() == Safeguards.Split.GROUPED;
  }

  private boolean beats(double @Nullable [] constant) {
    return constant == null || validator.bestLoss() < validator.evaluate(constant).loss();
  }

  /** Warns if a run has used up its epochs while its validation loss was falling fast. */
  void warnIfUnfinished(TrainingRun run, Consumer<SettingMessage> warnings) {
    double[] losses =
        run.trace().stream()
            .map(TracePoint::validation)
            .filter(Objects::nonNull)
            .mapToDouble(Validation::loss)
            .toArray();
    int last = losses.length - 1;
    if (last > 0
        && !validator.isOver()
        && losses[last - 1] - losses[last] > WARN_ABOVE * Math.abs(losses[0])) {
      warnings.accept(
          new SettingMessage(
              "training stopped while the validation loss was still falling; increase %s",
              Setting.EPOCHS));
    }
  }

  /** Validates the final weights if a later phase has changed them. */
  TrainingRun withValidatedEnd(TrainingRun run) {
    return run.last().validation() != null || run.weights() == null
        ? run
        : withLast(run, validator.evaluate(run.collectedWeights()));
  }

  /** States the outcome of the final weights in the run's settings. */
  TrainingRun withFinalResult(TrainingRun given) {
    TrainingRun run = withValidatedEnd(given);
    Validation result = run.last().validation();
    if (result == null) {
      return run;
    }
    LabelKind labels = objective().model().labelKind();
    Metric metric = Metric.usualFor(labels);
    double constant = Objects.requireNonNull(rows.labels(labels).constantMetrics().get(metric));
    double unit = planned.labelUnit();
    Scorecard scores =
        new Scorecard(Map.of(metric, unit * result.metric()), Map.of(metric, unit * constant));
    return run.withSetting(
        PlannedRun.VALIDATION,
        String.format(Locale.ROOT, "%s on %,d rows", scores.text(), rows.size().numRows()));
  }
}
