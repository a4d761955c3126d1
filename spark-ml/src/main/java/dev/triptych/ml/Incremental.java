package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.incremental.BatchProblem.Penalty;
import dev.triptych.core.model.Model;
import dev.triptych.ml.history.LearnerFolder;
import dev.triptych.spark.model.MllibModels;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.apache.spark.ml.param.Params;
import org.apache.spark.sql.Dataset;
import org.jspecify.annotations.Nullable;

/**
 * An estimator that can learn from one batch after another.
 *
 * @param <M> the class of its models
 */
public interface Incremental<M extends org.apache.spark.ml.Model<M>> extends Params {
  /**
   * Returns a learner with the estimator's current params. It continues the model in the folder, if
   * there is one.
   *
   * @param folder on any Hadoop file system
   */
  default IncrementalLearner<M> incremental(String folder) {
    return new IncrementalLearner<>(this, folder);
  }

  /** Internal; public for the subpackages. Throws if the params rule out incremental training. */
  Learnable learnable();

  /**
   * What an estimator learns incrementally. Internal; public for the subpackages.
   *
   * @param rows reads a batch for a folder
   * @param model of any width, given the number of classes
   */
  record Learnable(
      BiFunction<Dataset<?>, LearnerFolder, LearnerBatch> rows,
      IntFunction<Model> model,
      Penalty penalty,
      Conversion conversion,
      @Nullable InitialState initial) {
    /** Returns the same with an estimator's initial model, if it has one. */
    public <T> Learnable from(@Nullable T initialModel, Function<T, InitialState> converter) {
      return initialModel == null
          ? this
          : new Learnable(rows, model, penalty, conversion, converter.apply(initialModel));
    }

    /** Describes a model of feature vectors that {@link MllibModels} converts by its kind. */
    public static Learnable ofVectors(
        Params estimator,
        Function<Dataset<?>, DatasetRows> rows,
        IntFunction<Model> model,
        Penalty penalty) {
      return new Learnable(
          (batch, folder) -> rows.apply(batch).orEmpty(),
          model,
          penalty,
          (trained, weights, keys, folder) ->
              converter(estimator, keys, folder).convert(trained, weights).orElseThrow(),
          null);
    }

    /** Returns the converter of weights whose keys are features. */
    public static MllibModels converter(Params estimator, long[] keys, LearnerFolder folder) {
      int numFeatures = Objects.requireNonNull(folder.latest()).totals().numFeatures();
      int[] features = Arrays.stream(keys).mapToInt(key -> (int) key).toArray();
      return new MllibModels(estimator.uid(), features, numFeatures, false);
    }

    /** Rejects something that only {@code fit} can do. */
    public static void refuse(boolean isAsked, String what) {
      require(
          !isAsked, "incremental training does not support %s; leave that out, or use fit", what);
    }
  }

  /** Internal. Makes the model of a folder, given the weights of its ascending keys. */
  interface Conversion {
    org.apache.spark.ml.Model<?> of(
        Model trained, double[] weights, long[] keys, LearnerFolder folder);
  }
}
