package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.incremental.BatchProblem.Penalty;
import dev.triptych.core.incremental.IncrementalPlan;
import dev.triptych.core.incremental.LabelMoments;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.model.WeightDecay;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.apache.spark.ml.PredictorParams;
import org.apache.spark.ml.recommendation.ALS;
import org.apache.spark.ml.regression.FactorizationMachinesParams;
import org.apache.spark.sql.Dataset;
import org.jspecify.annotations.Nullable;

/**
 * What an estimator learns incrementally. Internal; public for the subpackages.
 *
 * @param rows reads a batch; null for ratings
 * @param model of any width, given the number of classes
 */
public record Learnable(
    @Nullable Function<Dataset<?>, DatasetRows> rows, IntFunction<Model> model, Penalty penalty) {
  /** Describes a linear estimator. */
  public static Learnable linear(
      Function<Dataset<?>, DatasetRows> rows,
      IntFunction<Model> model,
      boolean isStandardized,
      Function<LabelMoments, Regularizer> regularizer) {
    return new Learnable(rows, model, new Penalty(regularizer, isStandardized, null));
  }

  /** Describes a factorization machine, whose solver gd has this L2 penalty. */
  public static <E extends PredictorParams & ModeParams<?>> Learnable machine(
      E estimator, Loss loss, double l2) {
    FactorizationMachinesParams params = (FactorizationMachinesParams) estimator;
    Model model = InitialMachine.of(params, loss, 1);
    return new Learnable(
        batch -> DatasetRows.of(estimator, batch, loss.labelKind() == LabelKind.BINARY ? 2 : null),
        numClasses -> model,
        new Penalty(
            labels -> new Regularizer(params.getSolver().equals("gd") ? l2 : 0, 0),
            false,
            !params.isSet(params.regParam())
                ? null
                : labels ->
                    Objects.requireNonNullElse(
                        Fit.weightDecay(estimator, labels.unit()), WeightDecay.NONE)));
  }

  /** Describes a factorization of explicit ratings with biases. */
  public static Learnable ratings(ALS als) {
    Model model =
        new FactorizationMachine(
            new SquaredLoss(), 1, als.getRank(), IncrementalPlan.RATING_FACTOR_SCALE);
    WeightDecay decay = new WeightDecay(als.getRegParam(), als.getRegParam());
    return new Learnable(
        null,
        numClasses -> model,
        new Penalty(
            labels -> new Regularizer(0, 0),
            false,
            als.isSet(als.regParam()) ? labels -> decay : null));
  }

  /** Rejects something that only {@code fit} can do. */
  public static void refuse(boolean isAsked, String what) {
    require(!isAsked, "incremental training does not support %s; leave that out, or use fit", what);
  }
}
