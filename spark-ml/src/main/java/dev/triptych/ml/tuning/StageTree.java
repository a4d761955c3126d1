package dev.triptych.ml.tuning;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.Pipeline;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.PipelineStage;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.evaluation.Evaluator;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.param.ParamPair;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Arranges the candidates of one fold in a tree. Candidates share a stage of the pipeline if the
 * grid gives them the same params for it and for all earlier stages.
 */
final class StageTree {
  private final List<ParamMap> grid;
  private final Evaluator evaluator;
  private final FoldResults results;
  private final @Nullable Pipeline pipeline;
  private final List<PipelineStage> stages;
  private final Set<String> stageUids;
  private final int lastEstimatorIndex;

  StageTree(Estimator<?> estimator, List<ParamMap> grid, Evaluator evaluator, FoldResults results) {
    this.grid = grid;
    this.evaluator = evaluator;
    this.results = results;
    pipeline = isSeparable(estimator, grid) ? (Pipeline) estimator : null;
    stages = pipeline == null ? List.of(estimator) : List.of(pipeline.getStages());
    stageUids = stages.stream().map(PipelineStage::uid).collect(Collectors.toSet());
    lastEstimatorIndex =
        IntStream.range(0, stages.size())
            .filter(k -> stages.get(k) instanceof Estimator)
            .max()
            .orElseThrow();
  }

  /** A subclass may fit differently, and a grid may replace the stages. */
  private static boolean isSeparable(Estimator<?> estimator, List<ParamMap> grid) {
    return estimator instanceof Pipeline pipeline
        && pipeline.getClass() == Pipeline.class
        && grid.stream().noneMatch(params -> params.contains(pipeline.stages()))
        && Arrays.stream(pipeline.getStages()).anyMatch(Estimator.class::isInstance);
  }

  /** Returns the leaves in depth-first order, so that few fitted stages are needed at a time. */
  List<CandidateGroup> groups(Dataset<Row> training, Dataset<Row> validation) {
    List<CandidateGroup> groups = new ArrayList<>();
    List<Integer> all = IntStream.range(0, grid.size()).boxed().toList();
    branch(0, SharedStage.root(training, validation), all, groups);
    return groups;
  }

  private void branch(
      int stageIndex, SharedStage parent, List<Integer> candidates, List<CandidateGroup> groups) {
    if (stageIndex == lastEstimatorIndex) {
      groups.add(new CandidateGroup(this, parent, candidates, evaluator, results));
      return;
    }
    PipelineStage stage = stages.get(stageIndex);
    Map<Map<String, Object>, List<Integer>> branches =
        candidates.stream()
            .collect(
                Collectors.groupingBy(
                    k -> paramsOf(stage, grid.get(k)), LinkedHashMap::new, Collectors.toList()));
    for (List<Integer> members : branches.values()) {
      branch(stageIndex + 1, parent.then(stage, grid.get(members.get(0))), members, groups);
    }
  }

  /**
   * Returns the params that can affect a stage. Any stage but MLlib's feature stages may contain
   * further estimators, so it also depends on the params whose owner is unknown.
   */
  private Map<String, Object> paramsOf(PipelineStage stage, ParamMap params) {
    boolean isPlain = stage.getClass().getPackageName().equals("org.apache.spark.ml.feature");
    Map<String, Object> relevant = new LinkedHashMap<>();
    for (ParamPair<?> pair : CollectionConverters.asJava(params.toSeq())) {
      String owner = pair.param().parent();
      if (owner.equals(stage.uid()) || (!isPlain && !stageUids.contains(owner))) {
        relevant.put(pair.param().toString(), comparable(pair.value()));
      }
    }
    return relevant;
  }

  /** Replaces arrays by lists, which are equal if their elements are. */
  private static Object comparable(Object value) {
    if (value instanceof Object[] objects) {
      return Arrays.stream(objects).map(StageTree::comparable).toList();
    } else if (value instanceof double[] doubles) {
      return Arrays.stream(doubles).boxed().toList();
    }
    return value instanceof int[] ints ? Arrays.stream(ints).boxed().toList() : value;
  }

  ParamMap params(int candidate) {
    return grid.get(candidate);
  }

  Estimator<?> lastEstimator() {
    return (Estimator<?>) stages.get(lastEstimatorIndex);
  }

  /** Returns the transformers that follow the last estimator, with a candidate's params. */
  List<Transformer> trailingStages(int candidate) {
    return stages.subList(lastEstimatorIndex + 1, stages.size()).stream()
        .map(stage -> ((Transformer) stage).copy(params(candidate)))
        .toList();
  }

  /** Returns what fitting the whole estimator with a candidate's params would have returned. */
  Model<?> wholeModel(int candidate, List<Transformer> earlier, Model<?> last) {
    if (pipeline == null) {
      return last;
    }
    List<Transformer> all = new ArrayList<>(earlier);
    all.add(last);
    all.addAll(trailingStages(candidate));
    return new PipelineModel(pipeline.uid(), all).setParent(pipeline.copy(params(candidate)));
  }

  /**
   * A pipeline stage that is fitted once per fold, when a candidate first needs it. Thread-safe.
   */
  static final class SharedStage {
    /**
     * The rows of a fold after some stages.
     *
     * @param stages fitted on the training rows alone
     */
    record Output(List<Transformer> stages, Dataset<Row> training, Dataset<Row> validation) {}

    private final Supplier<Output> fit;
    private @Nullable Output output;

    private SharedStage(Supplier<Output> fit) {
      this.fit = fit;
    }

    /** Returns the start of the pipeline. */
    static SharedStage root(Dataset<Row> training, Dataset<Row> validation) {
      return new SharedStage(() -> new Output(List.of(), training, validation));
    }

    /** Returns a stage that reads this one's output. */
    SharedStage then(PipelineStage stage, ParamMap params) {
      return new SharedStage(
          () -> {
            Output input = output();
            Transformer fitted =
                stage instanceof Estimator<?> estimator
                    ? estimator.fit(input.training, params)
                    : ((Transformer) stage).copy(params);
            return new Output(
                Stream.concat(input.stages.stream(), Stream.of(fitted)).toList(),
                fitted.transform(input.training),
                fitted.transform(input.validation, params));
          });
    }

    synchronized Output output() {
      output = Objects.requireNonNullElseGet(output, fit);
      return output;
    }
  }
}
