package dev.triptych.ml.tuning;

import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.isnan;
import static org.apache.spark.sql.functions.not;

import dev.triptych.ml.tuning.StageTree.SharedStage;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.evaluation.Evaluator;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.param.shared.HasPredictionCol;
import org.apache.spark.ml.param.shared.HasRawPredictionCol;
import org.apache.spark.ml.recommendation.ALS;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;

/** The validation rows that recommenders can score: those whose user and item they trained on. */
final class KnownPairs {
  private KnownPairs() {}

  /** Returns the rows that all candidates know, which matters if they read different IDs. */
  static Dataset<Row> ofAll(Estimator<?> estimator, List<ParamMap> grid, SharedStage.Output fold) {
    Dataset<Row> rows = fold.validation();
    if (estimator instanceof ALS als) {
      List<String> idCols =
          grid.stream()
              .map(als::copy)
              .flatMap(each -> Stream.of(each.getUserCol(), each.getItemCol()))
              .distinct()
              .toList();
      // With one pair of columns, all models leave out the same rows by themselves.
      for (String name : idCols.size() > 2 ? idCols : List.<String>of()) {
        rows = rows.join(fold.training().select(name).distinct(), name, "left_semi");
      }
    }
    return rows;
  }

  /**
   * Drops the rows for which a recommender among the stages has predicted NaN, unless a later stage
   * has given the evaluator a number.
   */
  static Dataset<Row> of(List<Transformer> stages, Evaluator evaluator, Dataset<Row> predictions) {
    Dataset<Row> rows = predictions;
    for (ALSModel als : stages.stream().flatMap(KnownPairs::recommenders).toList()) {
      String name =
          evaluator instanceof HasPredictionCol reader
              ? reader.getPredictionCol()
              : evaluator instanceof HasRawPredictionCol reader
                  ? reader.getRawPredictionCol()
                  : als.getPredictionCol();
      if (Scoring.isNumeric(rows.schema(), name)) {
        rows = rows.where(not(isnan(col(name))));
      }
    }
    return rows;
  }

  private static Stream<ALSModel> recommenders(Transformer stage) {
    if (stage instanceof PipelineModel pipeline) {
      return Arrays.stream(pipeline.stages()).flatMap(KnownPairs::recommenders);
    }
    return stage instanceof ALSModel als ? Stream.of(als) : Stream.empty();
  }
}
