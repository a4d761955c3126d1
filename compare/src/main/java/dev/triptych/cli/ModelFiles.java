package dev.triptych.cli;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.LoadedProblem;
import dev.triptych.experiment.LoadedRatings;
import dev.triptych.spark.data.OccurringColumns;
import dev.triptych.spark.model.MllibModels;
import dev.triptych.spark.table.InputSchema;
import dev.triptych.spark.table.ServingPipeline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.PredictionModel;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.util.MLWritable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;

/** Saves trained weights as MLlib's own models, so that plain Spark serves them. */
final class ModelFiles {
  static final String WEIGHTS = "weights";

  private ModelFiles() {}

  /**
   * Writes {@code weights/RUN}, which takes unscaled feature vectors, and {@code pipeline/RUN},
   * which takes raw columns. A user's own model, which MLlib does not have, is written as a Parquet
   * table of its weights that are not zero.
   *
   * @param fitted the model of the run, whose rank and penalty a plan may have chosen
   */
  static void save(
      LoadedProblem problem,
      Model fitted,
      double[] weights,
      Location out,
      String run,
      boolean withPipeline)
      throws IOException {
    SparkSession spark = SparkSession.active();
    String path = out.resolve(WEIGHTS).resolve(run).url();
    Model model = problem.objective().model();
    InputSchema schema = problem.input().schema();
    FeatureScaling scaling = problem.input().scaling();
    Supplier<PipelineModel> pipeline;
    LoadedRatings log = problem.log();
    OccurringColumns kept = problem.input().occurring();
    Model full = kept == null ? model : model.withNumFeatures(kept.numFeatures());
    if (kept != null
        && ModelFamily.of(model).has(ModelFamily.Trait.LINEAR)
        && full.numParameters() > Experiment.MAX_COLLECTED) {
      SparseWeights sparse =
          new SparseWeights(SparseWeights.parameters(full, kept.features()), weights);
      SparseModelFiles.save(full, problem.input(), sparse, out, run);
      return;
    } else if (log != null) {
      ALSModel als = log.model(problem, fitted, weights);
      als.write().overwrite().save(path);
      pipeline = () -> log.pipeline(als);
    } else if (MllibModels.of(model, weights).isPresent()) {
      FittedModel own = new FittedModel(model, weights);
      FittedModel trained = kept == null ? own : own.widened(kept);
      FittedModel raw = scaling == null ? trained : trained.unscaled(scaling);
      ((MLWritable) mllib(raw)).write().overwrite().save(path);
      pipeline =
          () -> ServingPipeline.of(spark, schema, served(raw.truncated(schema.numFeatures())));
    } else {
      table(weights).write().mode(SaveMode.Overwrite).parquet(path);
      if (scaling != null) {
        table(scaling, model.numFeatures())
            .write()
            .mode(SaveMode.Overwrite)
            .parquet(out.resolve("scaling").url());
      }
      return;
    }
    if (withPipeline) {
      Location folder = out.resolve(SavedPipeline.FOLDER).resolve(run);
      pipeline.get().write().overwrite().save(folder.url());
      if (log != null) {
        SavedInteractions.writeOnce(log, log.implicitLambda(problem), schema, out);
      }
      new SavedPipeline(folder, problem.ranksItems() ? schema.withoutLabel() : schema)
          .writeSchema();
    }
  }

  /** Reads part of the folder of {@code --model}, and reports a failure as bad input. */
  static <T> T reading(Location part, Callable<T> reader) {
    try {
      return reader.call();
    } catch (InvalidInputException e) {
      throw e;
    } catch (Exception e) {
      throw InvalidInputException.because("--model: cannot read " + part, e);
    }
  }

  static PredictionModel<?, ?> mllib(FittedModel fitted) {
    return MllibModels.of(fitted.model(), fitted.weights()).orElseThrow();
  }

  private static PredictionModel<?, ?> served(FittedModel fitted) {
    return MllibModels.dense(fitted.model(), fitted.weights()).orElseThrow();
  }

  private static Dataset<Row> table(FeatureScaling scaling, int numFeatures) {
    return SparkSession.active()
        .createDataFrame(
            IntStream.range(0, numFeatures)
                .mapToObj(j -> RowFactory.create(j, scaling.shiftOf(j), scaling.factorOf(j)))
                .toList(),
            StructType.fromDDL("feature INT, shift DOUBLE, factor DOUBLE"));
  }

  private static Dataset<Row> table(double[] weights) {
    List<Row> rows = new ArrayList<>();
    for (int j = 0; j < weights.length; j++) {
      if (weights[j] != 0) {
        rows.add(RowFactory.create(j, weights[j]));
      }
    }
    return SparkSession.active()
        .createDataFrame(
            rows, StructType.fromDDL("parameter INT NOT NULL, weight DOUBLE NOT NULL"));
  }
}
