package dev.triptych.core.plan;

import static dev.triptych.core.plan.Choice.number;
import static dev.triptych.core.plan.Choice.text;

import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.EarlyStopping;
import java.util.ArrayList;
import java.util.List;

/** Describes a plan in words that suit every front end. */
final class PlanText {
  private final Plan plan;
  private final Method method;
  private final List<Decision> lines = new ArrayList<>();

  private PlanText(Plan plan) {
    this.plan = plan;
    this.method = plan.request().method();
  }

  static List<Decision> of(Plan plan) {
    PlanText text = new PlanText(plan);
    text.addProblem();
    text.addLayout();
    text.addSteps();
    text.addExchange();
    text.addMainRun();
    text.addFinish();
    return text.lines;
  }

  private void add(String topic, String value, String reason) {
    lines.add(new Decision(topic, value, reason));
  }

  private void add(String topic, String value, Choice<?> choice) {
    lines.add(choice.line(topic, value));
  }

  private void addProblem() {
    Safeguards safeguards = plan.safeguards();
    add(
        "Mode",
        plan.steps().name(method),
        safeguards.replacesLbfgs() ? "mini-batches generalize better than L-BFGS" : "");
    add("Data", plan.family().rows().describe(plan.data()), "");
    Choice<Long> heldOut = safeguards.heldOut();
    ValidationPlan validation = plan.validation();
    if (validation != null) {
      String kind = heldOut.value() > 0 ? "held-out" : "given";
      String split =
          switch (safeguards.split()) {
            case RANDOM -> "";
            case STRATIFIED -> ", stratified";
            case GROUPED -> ", with all their copies";
          };
      boolean isOnDriver = validation.isOnDriver() && !plan.hasServersOnExecutors();
      String place =
          method.isSharded() ? "by the workers" : isOnDriver ? "on the driver" : "in Spark jobs";
      place += plan.checks() == Budget.Checks.LIVE ? " while training goes on" : "";
      add(
          "Validation",
          text("%,d %s rows%s, evaluated %s", validation.numRows(), kind, split, place),
          heldOut);
    } else if (safeguards.considersValidation()) {
      add("Validation", "none", heldOut);
    }
    if (plan.objectiveStride() > 1) {
      String sample = text("objective estimated from 1 row in %d", plan.objectiveStride());
      add("Trace", sample, "a full pass would slow every check");
    }
  }

  private void addLayout() {
    Layout layout = plan.data().layout();
    lines.addAll(plan.steps().layoutLines());
    add("Workers", text("%d", layout.workers().value()), layout.workers());
    String rows = layout.inPlace().value() ? "in place" : "shuffled";
    String storage =
        switch (plan.preparation().storage()) {
          case ROW_ORDER -> "";
          case COLUMN_ORDER -> ", in column order";
          case SCALED_ON_READ -> ", scaled on every read";
        };
    add(
        "Layout",
        rows + (layout.shufflesInMemory() ? " in memory" : "") + storage,
        layout.inPlace());
    add("Features", plan.transform().describe(), plan.preparation().transform());
    if (isConvertedOnDriver()) {
      add(
          "Weights",
          "end on the driver",
          "it converts them from the standardized features, without which mini-batches can stall");
    }
    int numLimited = plan.safeguards().numLimited();
    if (numLimited > 0) {
      lines.add(Safeguards.outlierLine(numLimited));
    }
    lines.addAll(ModelFamily.of(plan.transform().original().model()).penaltyLines(plan.request()));
  }

  /** Returns true for a model so wide that it might otherwise stay away from the driver. */
  private boolean isConvertedOnDriver() {
    return plan.transform().objective().model().numParameters() > CostModel.MAX_COLLECTED_WEIGHTS
        && method.family().drawsMiniBatches()
        && plan.transform().standardizesColumns();
  }

  private void addSteps() {
    StepPlan steps = plan.steps();
    if (!method.family().searchesLines() || plan.warmStartPasses() > 0) {
      if (plan.lbfgs() == null) {
        add("Optimizer", steps.optimizer().value().name(), steps.optimizer());
      }
      if (method.family() != Method.Family.GRADIENT_DESCENT) {
        int batch = steps.batchSize().value();
        String rows = batch == 0 ? "all rows" : text("%,d per %s", batch, steps.noun());
        add("Batch size", rows, steps.batchSize());
      }
      String size = number(steps.stepSize().value()) + steps.gains();
      add("Step size", size + ", " + steps.schedule().value().optionName(), steps.stepSize());
    }
    if (plan.isSinglePrecision()) {
      add(
          "Precision",
          "float32 for the layers' products",
          "mini-batches are noisier than their rounding");
    }
  }

  private void addExchange() {
    lines.addAll(plan.steps().exchangeLines());
    Choice<Boolean> stealing = plan.stealsWork();
    if (stealing != null) {
      String rows =
          stealing.value() ? "faster workers take over their rows" : "rows stay with their workers";
      add("Stragglers", rows, stealing);
    }
    if (plan.servers() != null && !plan.servers().areOnExecutors().reason().isEmpty()) {
      lines.add(plan.servers().line());
    }
    if (plan.aggregation() != null) {
      add("Aggregation", plan.aggregation().value(), plan.aggregation());
    }
  }

  private void addMainRun() {
    MainRun main = plan.main();
    LbfgsPlan lbfgs = plan.lbfgs();
    double epochs = main.epochs().value();
    String run = number(epochs) + (epochs == 1 ? " epoch" : " epochs");
    if (lbfgs != null) {
      int passes = plan.warmStartPasses();
      String local = passes + (passes == 1 ? " pass" : " passes") + " of local AdaGrad";
      add("Warm start", passes == 0 ? "none" : local, lbfgs.warmStartPasses());
      run = lbfgs.describe(plan.transform().objective()) + " " + lbfgsLimit(epochs);
    } else if (main.plateauTolerance() > 0) {
      String percent = number(100 * main.plateauTolerance());
      run += ", or until under " + percent + "% of the objective remains to gain";
    }
    double patience = plan.validation() == null ? Double.NaN : plan.validation().patience();
    if (Double.isFinite(patience)) {
      String wait = patience == 1 ? "1 epoch brings" : number(patience) + " epochs bring";
      run += ", or until " + wait + " no lower validation loss";
      if (!isConvex() && patience < EarlyStopping.PLATEAU_PATIENCE) {
        run += ", " + number(EarlyStopping.PLATEAU_PATIENCE) + " while a constant is as good";
      }
    }
    QualityTarget quality = plan.request().validationRequest().target();
    run += quality == null ? "" : ", or to " + quality;
    Double target = plan.request().limits().target();
    run += target == null ? "" : ", or to objective " + number(target);
    add("Main run", run, main.epochs());
    if (lbfgs != null && main.lbfgs().gradientShare() > 0) {
      add(
          "Early end",
          "at " + number(100 * main.lbfgs().gradientShare()) + "% of the first gradient",
          "the diagonal Hessian of earlier batches is less exact than that; so few passes need no column order");
    }
  }

  private void addFinish() {
    Finish finish = plan.finish();
    boolean refines = finish.refinement().value();
    if (plan.lbfgs() == null) {
      String order = finish.transposes() ? ", in column order" : "";
      String lbfgs = "synchronous L-BFGS (" + finish.aggregation().value() + order + ") ";
      String restart = plan.refinesAfterDivergence() ? "; starts anew if the steps diverge" : "";
      add(
          "Refinement",
          refines ? lbfgs + lbfgsLimit(Finish.MAX_PASSES) : "none",
          finish.refinement().reason() + restart);
    }
    if (finish.selectsRank()) {
      add(
          "Rank",
          "the weakest factors become 0 if that lowers the validation loss",
          "factors beyond the rank of the data fit noise");
    }
    if (finish.fitsIntercept()) {
      add("Intercept", "fitted last", "predicted and observed totals then agree");
    }
    if (plan.validation() != null) {
      String constant =
          finish.triesLinear()
              ? ", or a linear model or a constant if that is about as good"
              : isConvex() ? "" : ", or a constant if that is better";
      add("Result", "the weights with the lowest validation loss" + constant, "");
      if (FurtherSplits.mayFollow(plan)) {
        add(
            "Further splits",
            text("up to %d, if the linear model loses", FurtherSplits.MAX_SPLITS),
            text(
                "under %d distinct validation rows cannot decide", Safeguards.MIN_VALIDATION_ROWS));
      }
    } else if (!refines && plan.lbfgs() == null && !plan.request().hasExactTrace()) {
      String pruning = finish.prunes() ? "prunes small weights, then " : "";
      if (plan.hasConvexReplicas() && !finish.checksByLbfgs()) {
        add(
            "Check",
            pruning + "none",
            "too many weights for L-BFGS on the driver, so the fit warns");
      } else {
        String passes = Finish.CHECK_PASSES + " discarded passes of L-BFGS";
        String check = finish.checksByLbfgs() ? passes : "examines the trace";
        add("Check", pruning + check, "warns if the run has not converged");
      }
    }
  }

  private boolean isConvex() {
    return plan.family().has(ModelFamily.Trait.CONVEX);
  }

  private String lbfgsLimit(double maxPasses) {
    StopRule stop = plan.main().lbfgs();
    return text(
        "to tolerance %s%s, at most %s%s",
        number(stop.tolerance()),
        stop.extrapolates() ? " over 5 iterations" : "",
        stop.maxIterations() < maxPasses
            ? stop.maxIterations() + " iterations"
            : number(maxPasses) + " passes",
        stop.extraIterations() > 0 ? " unless it still improves" : "");
  }
}
