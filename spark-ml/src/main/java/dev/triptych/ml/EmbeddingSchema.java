package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;
import static org.apache.spark.sql.functions.udf;
import static org.apache.spark.sql.functions.when;

import dev.triptych.spark.ids.IdColumns;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.spark.ml.attribute.AttributeGroup;
import org.apache.spark.ml.attribute.NominalAttribute;
import org.apache.spark.ml.attribute.NumericAttribute;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.internal.SQLConf;
import org.apache.spark.sql.types.Metadata;
import org.apache.spark.sql.types.StructType;

/** The input and output columns that the params of a stage on IDs name. */
record EmbeddingSchema(EmbeddingColumns<?> params) {
  void setDefaults() {
    params.setDefault(params.featuresCol(), "");
    params.setDefault(params.labelCol(), "label");
    params.setDefault(params.predictionCol(), "prediction");
    if (params instanceof EmbeddingColumns.OfClasses<?> classes) {
      params.setDefault(classes.probabilityCol(), "probability");
      params.setDefault(classes.rawPredictionCol(), "rawPrediction");
    }
  }

  boolean hasFeatures() {
    return !params.getFeaturesCol().isEmpty();
  }

  /** Returns the ID columns, followed by that of the features, if any. */
  List<String> inputNames() {
    require(
        params.isDefined(params.idCols()) && params.getIdCols().length > 0,
        "idCols: expected the names of one or more columns; set the param");
    List<String> names = new ArrayList<>(List.of(params.getIdCols()));
    if (hasFeatures()) {
      names.add(params.getFeaturesCol());
    }
    require(
        IntStream.range(0, names.size()).noneMatch(k -> has(names.subList(0, k), names.get(k))),
        "idCols: expected each column once, got %s",
        names);
    return names;
  }

  /** Compares column names as Spark does, which by default ignores their case. */
  static boolean has(List<String> columns, String name) {
    return columns.stream()
        .anyMatch(SQLConf.get().caseSensitiveAnalysis() ? name::equals : name::equalsIgnoreCase);
  }

  IdColumns inputs(Dataset<?> rows) {
    return new IdColumns(
        rows,
        inputNames().subList(0, params.getIdCols().length),
        hasFeatures() ? params.getFeaturesCol() : null);
  }

  static Dataset<Row> withoutRows(StructType schema) {
    return SparkSession.active().createDataFrame(List.<Row>of(), schema);
  }

  /** Adds MLlib's output columns, except those whose name is empty. */
  Dataset<Row> withOutputs(Dataset<Row> rows, Column score) {
    if (!(params instanceof EmbeddingColumns.OfClasses<?> classes)) {
      return with(
          rows, params.getPredictionCol(), score, NumericAttribute.defaultAttr().toMetadata());
    }
    UDF1<Double, Vector> raw = s -> Vectors.dense(-s, s);
    UDF1<Double, Vector> probability =
        s -> Vectors.dense(1 / (1 + Math.exp(s)), 1 / (1 + Math.exp(-s)));
    return with(
        withVectors(
            withVectors(rows, classes.getRawPredictionCol(), raw, score),
            classes.getProbabilityCol(),
            probability,
            score),
        params.getPredictionCol(),
        when(score.gt(0), 1.0).otherwise(0.0),
        NominalAttribute.defaultAttr().withNumValues(2).toMetadata());
  }

  private static Dataset<Row> withVectors(
      Dataset<Row> rows, String name, UDF1<Double, Vector> byClass, Column score) {
    Column vectors = udf(byClass, SQLDataTypes.VectorType()).apply(score);
    return with(rows, name, vectors, new AttributeGroup("classes", 2).toMetadata());
  }

  private static Dataset<Row> with(Dataset<Row> rows, String name, Column values, Metadata about) {
    require(
        !has(List.of(rows.columns()), name) || name.isEmpty(),
        "column %s already exists; drop it, or give the output another name",
        name);
    return name.isEmpty() ? rows : rows.withColumn(name, values.as(name, about));
  }
}
