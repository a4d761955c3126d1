package dev.triptych.core.plan;

import static dev.triptych.core.plan.Choice.number;
import static dev.triptych.core.plan.Choice.text;

import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.EarlyStopping;
import java.util.ArrayList;
import java.util.List;

/** Describes a plan in words that suit every front end. */
record PlanText(Plan plan) {
  List<Decision> lines() {
    Method method = plan.request().method();
    DataSummary data = plan.data();
    Layout layout = data.layout();
    List<Decision> lines = new ArrayList<>();
    lines.add(
        new Decision(
            "Mode",
            plan.replicas() != null && method.family().isAdaptiveGossip()
                ? "gossip, " + ReplicaPlan.GOSSIP_ALGORITHM + " on " + ReplicaPlan.TOPOLOGY
                : method.name(),
            plan.safeguards().replacesLbfgs() ? "mini-batches generalize better than L-BFGS" : ""));
    lines.add(new Decision("Data", plan.family().rows().describe(data), ""));
    addValidation(lines);
    Replicas replicas = plan.replicas() == null ? null : plan.replicas().replicas();
    if (replicas != null) {
      lines.add(replicas.count().line("Replicas", text("%d", replicas.count().value())));
      lines.add(replicas.cores().line("Cores", text("%d per replica", replicas.cores().value())));
    }
    lines.add(layout.workers().line("Workers", text("%d", data.numWorkers())));
    lines.add(
        layout
            .inPlace()
            .line(
                "Layout",
                (layout.inPlace().value() ? "in place" : "shuffled")
                    + (layout.shufflesInMemory() ? " in memory" : "")
                    + switch (plan.preparation().storage()) {
                      case ROW_ORDER -> "";
                      case COLUMN_ORDER -> ", in column order";
                      case SCALED_ON_READ -> ", scaled on every read";
                    }));
    lines.add(plan.preparation().transform().line("Features", plan.transform().describe()));
    lines.addAll(ModelFamily.of(plan.transform().original().model()).penaltyLines(plan.request()));
    if (!method.family().searchesLines() || plan.warmStartPasses() > 0) {
      StepPlan steps = plan.steps();
      if (plan.lbfgs() == null) {
        lines.add(steps.optimizer().line("Optimizer", steps.optimizer().value().name()));
      }
      if (method.family() != Method.Family.GRADIENT_DESCENT) {
        int batch = steps.batchSize().value();
        lines.add(
            steps
                .batchSize()
                .line(
                    "Batch size",
                    batch == 0
                        ? "all rows"
                        : text("%,d per %s", batch, replicas == null ? "worker" : "replica")));
      }
      lines.add(
          steps
              .stepSize()
              .line(
                  "Step size",
                  number(steps.stepSize().value())
                      + (plan.replicas() == null || plan.replicas().gain() == 1
                          ? ""
                          : ", times " + number(plan.replicas().gain()) + " in local steps")
                      + (plan.replicas() == null || plan.replicas().serverGain() == 1
                          ? ""
                          : " and " + number(plan.replicas().serverGain()) + " on the server")
                      + ", "
                      + steps.schedule().value().optionName()));
    }
    if (plan.isSinglePrecision()) {
      lines.add(
          new Decision(
              "Precision",
              "float32 for the first layer's products",
              "mini-batches are noisier than its rounding"));
    }
    if (plan.replicas() != null) {
      if (plan.replicas().count() > 1) {
        lines.add(plan.replicas().mergeLine());
      }
      lines.addAll(plan.replicas().lines(data.numRows()));
    } else if (plan.sparseMessages() != null) {
      lines.add(
          plan.sparseMessages()
              .line("Messages", plan.sparseMessages().value() ? "sparse" : "dense"));
    }
    Choice<Boolean> stealing = plan.stealsWork();
    if (stealing != null) {
      lines.add(
          stealing.line(
              "Stragglers",
              stealing.value()
                  ? "faster workers take over their rows"
                  : "rows stay with their workers"));
    }
    if (plan.servers() != null && !plan.servers().areOnExecutors().reason().isEmpty()) {
      lines.add(plan.servers().line());
    }
    if (plan.aggregation() != null) {
      lines.add(plan.aggregation().line("Aggregation", plan.aggregation().value()));
    }
    addPhases(lines);
    return lines;
  }

  private void addValidation(List<Decision> lines) {
    Choice<Long> heldOut = plan.safeguards().heldOut();
    ValidationPlan validation = plan.validation();
    if (validation != null) {
      lines.add(
          heldOut.line(
              "Validation",
              text(
                  "%,d %s rows%s, evaluated %s",
                  validation.numRows(),
                  heldOut.value() > 0 ? "held-out" : "given",
                  plan.safeguards().isStratified() ? ", stratified" : "",
                  plan.request().method().isSharded()
                      ? "by the workers"
                      : validation.isOnDriver() && !plan.hasServersOnExecutors()
                          ? "on the driver"
                          : "in Spark jobs")));

    } else if (plan.safeguards().considersValidation()) {
      lines.add(heldOut.line("Validation", "none"));
    }
    if (plan.objectiveStride() > 1) {
      lines.add(
          new Decision(
              "Trace",
              text("objective estimated from 1 row in %d", plan.objectiveStride()),
              "a full pass would slow every check"));
    }
  }

  private void addPhases(List<Decision> lines) {
    MainRun main = plan.main();
    LbfgsPlan lbfgs = plan.lbfgs();
    double epochs = main.epochs().value();
    String run = number(epochs) + (epochs == 1 ? " epoch" : " epochs");
    if (lbfgs != null) {
      int passes = plan.warmStartPasses();
      lines.add(
          lbfgs
              .warmStartPasses()
              .line(
                  "Warm start",
                  passes == 0
                      ? "none"
                      : passes + (passes == 1 ? " pass" : " passes") + " of local AdaGrad"));
      run = lbfgs.describe(plan.transform().objective()) + " " + limit(main.lbfgs(), epochs);
    } else if (main.plateauTolerance() > 0) {
      run +=
          ", or until under "
              + number(100 * main.plateauTolerance())
              + "% of the objective remains to gain";
    }
    ValidationPlan validation = plan.validation();
    if (validation != null && Double.isFinite(validation.patience())) {
      run +=
          ", or until " + number(validation.patience()) + " epochs bring no lower validation loss";
      if (!plan.family().has(ModelFamily.Trait.CONVEX)
          && validation.patience() < EarlyStopping.PLATEAU_PATIENCE) {
        run += ", " + number(EarlyStopping.PLATEAU_PATIENCE) + " while a constant is as good";
      }
    }
    QualityTarget quality = plan.request().generalization().target();
    run += quality == null ? "" : ", or to " + quality;
    Double target = plan.request().limits().target();
    lines.add(
        main.epochs()
            .line("Main run", run + (target == null ? "" : ", or to objective " + number(target))));
    if (lbfgs != null && main.lbfgs().gradientShare() > 0) {
      lines.add(
          new Decision(
              "Early end",
              "at " + number(100 * main.lbfgs().gradientShare()) + "% of the first gradient",
              "the diagonal Hessian of earlier batches is less exact than that; so few passes need no column order"));
    }
    Finish finish = plan.finish();
    boolean refines = finish.refinement().value();
    if (lbfgs == null) {
      lines.add(finish.refinement().line("Refinement", refines ? refinement(finish) : "none"));
    }
    if (finish.selectsRank()) {
      lines.add(
          new Decision(
              "Rank",
              "the weakest factors become 0 if that lowers the validation loss",
              "factors beyond the rank of the data fit noise"));
    }
    if (finish.fitsIntercept()) {
      lines.add(
          new Decision("Intercept", "fitted last", "predicted and observed totals then agree"));
    }
    if (validation != null) {
      boolean isConvex = plan.family().has(ModelFamily.Trait.CONVEX);
      lines.add(
          new Decision(
              "Result",
              "the weights with the lowest validation loss"
                  + (isConvex ? "" : ", or a constant if that is better"),
              ""));
    } else if (!refines
        && lbfgs == null
        && !plan.request().isTimed()
        && !plan.safeguards().skipsValidation()) {
      boolean isUnchecked = plan.hasConvexReplicas() && !finish.checksByLbfgs();
      lines.add(
          new Decision(
              "Check",
              (finish.prunes() ? "prunes small weights, then " : "")
                  + (finish.checksByLbfgs()
                      ? text("%d discarded passes of L-BFGS", Finish.CHECK_PASSES)
                      : isUnchecked ? "none" : "examines the trace"),
              isUnchecked
                  ? "too many weights for L-BFGS on the driver, so the fit warns"
                  : "warns if the run has not converged"));
    }
  }

  private static String refinement(Finish finish) {
    return text(
        "synchronous L-BFGS (%s) %s",
        finish.aggregation().value(), limit(finish.stop(), Finish.MAX_PASSES));
  }

  private static String limit(StopRule stop, double maxPasses) {
    return text(
        "to tolerance %s%s, at most %s",
        number(stop.tolerance()),
        stop.extrapolates() ? " over 5 iterations" : "",
        stop.maxIterations() < maxPasses
            ? stop.maxIterations() + " iterations"
            : number(maxPasses) + " passes");
  }
}
