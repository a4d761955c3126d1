package dev.triptych.cli;

import dev.triptych.async.train.ServedWeights;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.experiment.LoadedProblem;
import dev.triptych.spark.rdd.Shared;
import dev.triptych.spark.table.ServingPipeline;
import java.io.IOException;
import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.api.java.function.Function;
import org.apache.spark.ml.PredictionModel;
import org.apache.spark.ml.linalg.SparseMatrix;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.util.MLWritable;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/**
 * Saves linear and softmax models that are too large for a dense vector. The driver saves a model
 * with one feature, and an executor replaces its one row of data by the non-zero weights.
 */
final class SparseModelFiles {
  private SparseModelFiles() {}

  private interface Source extends Serializable {
    SparseWeights read() throws InterruptedException;
  }

  /** Saves weights that are on parameter servers, without passing them through the driver. */
  static void save(
      Model model, LoadedProblem.Input input, ServedWeights weights, Location out, String run)
      throws IOException {
    write(model, input, weights::read, out, run);
  }

  static void save(
      Model model, LoadedProblem.Input input, SparseWeights weights, Location out, String run)
      throws IOException {
    Shared<SparseWeights> shared =
        new Shared<>(SparkSession.active().sparkContext(), weights, weights.indices().length);
    write(model, input, shared::get, out, run);
  }

  private static void write(
      Model model, LoadedProblem.Input input, Source weights, Location out, String run)
      throws IOException {
    Model one = model.withNumFeatures(1);
    PredictionModel<?, ?> tiny =
        ModelFiles.mllib(new FittedModel(one, new double[one.numParameters()]));
    String path = out.resolve(ModelFiles.WEIGHTS).resolve(run).url();
    ((MLWritable) tiny).write().overwrite().save(path);
    fill(path, new FilledIn(weights, model, model.numFeatures(), input.scaling()));

    Location folder = out.resolve(SavedPipeline.FOLDER).resolve(run);
    ServingPipeline.of(SparkSession.active(), input.schema(), tiny)
        .write()
        .overwrite()
        .save(folder.url());
    Location stages = folder.resolve("stages");
    String stage =
        stages.list().stream().filter(name -> name.endsWith(tiny.uid())).findFirst().orElseThrow();
    if (input.schema().numFeatures() == model.numFeatures()) {
      // Copying is faster than reading all weights again.
      SparkSession.active()
          .read()
          .parquet(path + "/data")
          .write()
          .mode(SaveMode.Overwrite)
          .parquet(stages.resolve(stage).url() + "/data");
    } else {
      fill(
          stages.resolve(stage).url(),
          new FilledIn(weights, model, input.schema().numFeatures(), input.scaling()));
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

  /** Puts the weights of the first {@code numFeatures}, unscaled, into the tiny model's row. */
  private record FilledIn(
      Source source, Model model, int numFeatures, @Nullable FeatureScaling scaling)
      implements Function<Row, Row> {
    @Override
    public Row call(Row tiny) throws InterruptedException {
      SparseWeights weights = source.read();
      int width = model.parametersPerFeature();
      int[] parameters = weights.indices();
      int end = Arrays.binarySearch(parameters, numFeatures * width);
      int[] features = new int[end >= 0 ? end : -end - 1];
      double[] values = new double[features.length];
      double[] intercepts = new double[width];
      int[] rowStarts = new int[width + 1];
      for (int p = 0, next = 0; p < width; p++) {
        intercepts[p] = weights.get(model.numFeatureParameters() + p);
        for (int k = 0; k < features.length; k++) {
          if (parameters[k] % width == p) {
            int feature = parameters[k] / width;
            double value = weights.values()[k] * (scaling == null ? 1 : scaling.factorOf(feature));
            intercepts[p] -= scaling == null ? 0 : value * scaling.shiftOf(feature);
            features[next] = feature;
            values[next++] = value;
          }
        }
        rowStarts[p + 1] = next;
      }
      Object[] fields = new Object[tiny.size()];
      for (int f = 0; f < fields.length; f++) {
        fields[f] =
            switch (tiny.schema().fields()[f].name()) {
              case "numFeatures" -> numFeatures;
              case "coefficients" -> Vectors.sparse(numFeatures, features, values);
              case "coefficientMatrix" ->
                  new SparseMatrix(width, numFeatures, rowStarts, features, values, true);
              case "intercept" -> intercepts[0];
              case "interceptVector" -> Vectors.dense(intercepts);
              default -> tiny.get(f);
            };
      }
      return RowFactory.create(fields);
    }
  }
}
