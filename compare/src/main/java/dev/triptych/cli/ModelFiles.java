package dev.triptych.cli;

import dev.triptych.async.train.ServedWeights;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.model.FactorizationMachine;
import dev.triptych.core.model.FittedModel;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.experiment.LoadedProblem;
import dev.triptych.spark.data.LoadedInput;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.model.MllibModels;
import dev.triptych.spark.table.InputSchema;
import dev.triptych.spark.table.ServingPipeline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.api.java.function.Function;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.PredictionModel;
import org.apache.spark.ml.linalg.SparseMatrix;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.ml.util.MLWritable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;
import org.jspecify.annotations.Nullable;

/** Saves trained weights as MLlib's own models, so that plain Spark serves them. */
final class ModelFiles {
  private static final String WEIGHTS = "weights";

  private ModelFiles() {}

  /**
   * Writes {@code weights/RUN}, which takes unscaled feature vectors, and {@code pipeline/RUN},
   * which takes raw columns. A user's own model, which MLlib does not have, is written as a Parquet
   * table of its weights that are not zero.
   */
  static void save(
      LoadedProblem problem, double[] weights, Location out, String run, boolean withPipeline)
      throws IOException {
    SparkSession spark = SparkSession.active();
    String path = out.resolve(WEIGHTS).resolve(run).url();
    Model model = problem.objective().model();
    InputSchema schema = problem.input().schema();
    FeatureScaling scaling = problem.input().scaling();
    Ratings ratings = problem.ratings();
    Supplier<PipelineModel> pipeline;
    if (ratings != null) {
      ALSModel als =
          MllibModels.als(
              Identifiable.randomUID("triptych"),
              (FactorizationMachine) model,
              weights,
              ratings.users(),
              ratings.items(),
              spark);
      als.write().overwrite().save(path);
      pipeline = () -> ServingPipeline.ofRatings(spark, schema, als, ratings.mean());
    } else if (MllibModels.of(model, weights).isPresent()) {
      FittedModel trained = new FittedModel(model, weights);
      FittedModel raw = scaling == null ? trained : trained.unscaled(scaling);
      ((MLWritable) mllib(raw)).write().overwrite().save(path);
      pipeline =
          () ->
              ServingPipeline.of(
                  spark,
                  schema,
                  (PredictionModel<?, ?>)
                      MllibModels.dense(mllib(raw.truncated(schema.numFeatures()))));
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
      new SavedPipeline(folder, schema).writeSchema();
    }
  }

  private static PredictionModel<?, ?> mllib(FittedModel fitted) {
    return (PredictionModel<?, ?>) MllibModels.of(fitted.model(), fitted.weights()).orElseThrow();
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

  /**
   * The same for weights that are on servers: an executor reads them there and writes the model's
   * one row, as a sparse vector. The driver writes the metadata, and never sees the weights.
   */
  static void save(Model model, LoadedInput input, ServedWeights weights, Location out, String run)
      throws IOException {
    LinearModel one = ((LinearModel) model).withNumFeatures(1);
    PredictionModel<?, ?> tiny = mllib(new FittedModel(one, new double[one.numParameters()]));
    String path = out.resolve(WEIGHTS).resolve(run).url();
    ((MLWritable) tiny).write().overwrite().save(path);
    fill(path, new FilledIn(weights, model.numFeatures(), model.numFeatures(), input.scaling()));

    Location folder = out.resolve(SavedPipeline.FOLDER).resolve(run);
    ServingPipeline.of(SparkSession.active(), input.schema(), tiny)
        .write()
        .overwrite()
        .save(folder.url());
    Location stages = folder.resolve("stages");
    String stage =
        stages.list().stream().filter(name -> name.endsWith(tiny.uid())).findFirst().orElseThrow();
    if (input.schema().numFeatures() == model.numFeatures()) {
      // Copying is faster than reading all weights from the servers again.
      SparkSession.active()
          .read()
          .parquet(path + "/data")
          .write()
          .mode(SaveMode.Overwrite)
          .parquet(stages.resolve(stage).url() + "/data");
    } else {
      fill(
          stages.resolve(stage).url(),
          new FilledIn(
              weights, model.numFeatures(), input.schema().numFeatures(), input.scaling()));
    }
    new SavedPipeline(folder, input.schema()).writeSchema();
  }

  /** Replaces the weights of a saved model. */
  private static void fill(String path, FilledIn weights) {
    SparkSession spark = SparkSession.active();
    String data = path + "/data";
    Row like = spark.read().parquet(data).first();
    JavaRDD<Row> row =
        JavaSparkContext.fromSparkContext(spark.sparkContext())
            .parallelize(List.of(like), 1)
            .map(weights);
    spark.createDataFrame(row, like.schema()).write().mode(SaveMode.Overwrite).parquet(data);
  }

  /** The row that holds a tiny model of the same kind, with the served weights in its place. */
  private record FilledIn(
      ServedWeights served, int interceptIndex, int numFeatures, @Nullable FeatureScaling scaling)
      implements Function<Row, Row> {
    @Override
    public Row call(Row tiny) throws InterruptedException {
      ServedWeights.NonZeros weights = served.read();
      int place = Arrays.binarySearch(weights.indices(), numFeatures);
      int intercept = Arrays.binarySearch(weights.indices(), interceptIndex);
      int stored = place >= 0 ? place : -place - 1;
      int[] indices = Arrays.copyOf(weights.indices(), stored);
      double[] values = Arrays.copyOf(weights.values(), stored);
      double offset = intercept >= 0 ? weights.values()[intercept] : 0;
      if (scaling != null) {
        for (int k = 0; k < stored; k++) {
          values[k] *= scaling.factorOf(indices[k]);
          offset -= values[k] * scaling.shiftOf(indices[k]);
        }
      }
      Object[] fields = new Object[tiny.size()];
      for (int f = 0; f < fields.length; f++) {
        fields[f] =
            switch (tiny.schema().fields()[f].name()) {
              case "numFeatures" -> numFeatures;
              case "coefficients" -> Vectors.sparse(numFeatures, indices, values);
              case "coefficientMatrix" ->
                  new SparseMatrix(
                      1, numFeatures, new int[] {0, indices.length}, indices, values, true);
              case "intercept" -> offset;
              case "interceptVector" -> Vectors.dense(offset);
              default -> tiny.get(f);
            };
      }
      return RowFactory.create(fields);
    }
  }
}
