package dev.triptych.ml.tuning;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.ml.SharedRows;
import dev.triptych.ml.Trainable;
import dev.triptych.ml.evaluation.RecommendationEvaluator;
import dev.triptych.ml.tuning.StageTree.SharedStage;
import dev.triptych.spark.read.InternalRows;
import java.util.List;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;
import org.apache.spark.NarrowDependency;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.evaluation.Evaluator;
import org.apache.spark.ml.feature.IndexToString;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;

/**
 * The candidates of a fold that differ only from the last estimator on. They share its training
 * rows, and their models are scored in batches. Thread-safe.
 */
final class CandidateGroup {
  private final StageTree tree;
  private final List<Integer> candidates;
  private final Evaluator evaluator;
  private final FoldResults results;

  // Null after closing, so that the fitted stages can be collected.
  private @Nullable SharedStage input;
  private @Nullable SharedRows rows;
  private ModelBatch batch = new ModelBatch();
  private int numUnfinished;

  CandidateGroup(
      StageTree tree,
      SharedStage input,
      List<Integer> candidates,
      Evaluator evaluator,
      FoldResults results) {
    this.tree = tree;
    this.input = input;
    this.candidates = candidates;
    this.evaluator = evaluator;
    this.results = results;
    this.numUnfinished = candidates.size();
  }

  List<Integer> candidates() {
    return candidates;
  }

  /**
   * Fits a candidate. All metrics are in the results once this has returned for every candidate.
   */
  void evaluate(int candidate) {
    SharedStage.Output fold = input().output();
    ParamMap params = tree.params(candidate);
    Dataset<Row> validation =
        KnownPairs.ofAll(
            tree.lastEstimator(), candidates.stream().map(tree::params).toList(), fold);
    Model<?> fitted = tree.lastEstimator().fit(training(fold), params);
    try {
      if (evaluator instanceof RecommendationEvaluator lists) {
        require(
            fitted instanceof ALSModel,
            "evaluator: RecommendationEvaluator expects ALS as the last estimator");
        double metric =
            lists.evaluateModel((ALSModel) fitted.copy(params), fold.training(), fold.validation());
        results.setMetric(
            candidate, Double.isNaN(metric) ? OptionalDouble.empty() : OptionalDouble.of(metric));
      } else {
        score(candidate, fold.stages(), fitted.copy(params), validation);
      }
    } finally {
      if (results.keepsModels()) {
        results.setModel(candidate, tree.wholeModel(candidate, fold.stages(), fitted));
      } else if (fitted instanceof ALSModel als) {
        CachedFactors.release(als);
      }
    }
    finish().score(validation, results);
  }

  /** Computes a model's metric, or adds the model to the batch. */
  private void score(
      int candidate, List<Transformer> earlier, Model<?> model, Dataset<Row> validation) {
    List<Transformer> trailing = tree.trailingStages(candidate);
    // IndexToString adds only a string column, which no metric reads.
    Scoring scoring =
        trailing.stream().allMatch(stage -> stage.getClass() == IndexToString.class)
            ? Scoring.of(model, evaluator, validation)
            : null;
    if (scoring != null) {
      add(new ModelBatch.Member(candidate, scoring)).score(validation, results);
      return;
    }
    Dataset<Row> predictions = model.transform(validation);
    for (Transformer stage : trailing) {
      predictions = stage.transform(predictions);
    }
    List<Transformer> stages = Stream.concat(earlier.stream(), Stream.of(model)).toList();
    scorePredictions(candidate, KnownPairs.of(stages, evaluator, predictions));
  }

  private void scorePredictions(int candidate, Dataset<Row> predictions) {
    Scoring scoring = Scoring.ofOutputs(evaluator, predictions.schema());
    if (scoring == null) {
      results.setMetric(candidate, OptionalDouble.of(evaluator.evaluate(predictions)));
    } else {
      new ModelBatch().add(new ModelBatch.Member(candidate, scoring)).score(predictions, results);
    }
  }

  private synchronized SharedStage input() {
    if (input == null) {
      throw new CancellationException("the parameter search was cancelled");
    }
    return input;
  }

  private synchronized Dataset<Row> training(SharedStage.Output fold) {
    if (input == null || candidates.size() == 1 || !(tree.lastEstimator() instanceof Trainable)) {
      return fold.training();
    }
    if (rows == null) {
      rows = SharedRows.of(fold.training());
    }
    return rows.dataset();
  }

  /** Returns the batch that had to make room for the member, or an empty one. */
  private synchronized ModelBatch add(ModelBatch.Member member) {
    ModelBatch full = batch.accepts(member) ? new ModelBatch() : takeBatch();
    batch.add(member);
    return full;
  }

  /** Returns the batch if it should be scored now, or else an empty one. */
  private synchronized ModelBatch finish() {
    if (--numUnfinished > 0) {
      return batch.isFull() ? takeBatch() : new ModelBatch();
    }
    ModelBatch last = takeBatch();
    close();
    return last;
  }

  private ModelBatch takeBatch() {
    ModelBatch taken = batch;
    batch = new ModelBatch();
    return taken;
  }

  /** Releases the training rows. */
  synchronized void close() {
    if (rows != null) {
      rows.close();
    }
    rows = null;
    input = null;
  }

  /** The factors that {@code ALS} leaves cached until the driver garbage-collects its model. */
  private static final class CachedFactors {
    /** MLlib's names of these RDDs, and Triptych's. */
    private static final Set<String> NAMES = Set.of("userFactors", "itemFactors", "user factors");

    private CachedFactors() {}

    /** The model stays usable, but has to recompute its factors. */
    static void release(ALSModel model) {
      if (!model.userFactors().sparkSession().sparkContext().isStopped()) {
        release(InternalRows.of(model.userFactors()).rdd());
        release(InternalRows.of(model.itemFactors()).rdd());
      }
    }

    private static void release(RDD<?> rdd) {
      if (rdd.name() != null && NAMES.contains(rdd.name())) {
        rdd.unpersist(false);
      } else if (rdd.dependencies().size() == 1
          && rdd.dependencies().head() instanceof NarrowDependency<?> parent) {
        release(parent.rdd());
      }
    }
  }
}
