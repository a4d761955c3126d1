package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.OptionName;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.Decision;
import dev.triptych.ml.ModeParams;
import dev.triptych.ml.Solver;
import dev.triptych.ml.Trainable;
import dev.triptych.ml.Trainable.Fitting;
import dev.triptych.ml.ValidationColumn;
import dev.triptych.ml.settings.Key;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.training.TrainingProblem;
import dev.triptych.report.RunsFile;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.RowLimit;
import dev.triptych.spark.table.InputSchema;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Pipeline;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.PipelineStage;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.param.Params;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;

/** An estimator whose modes are compared on a dataset. Not thread-safe. */
public final class ComparedEstimator {
  private final ModeParams<?> given;
  private final Dataset<Row> table;
  private final @Nullable Dataset<Row> test;
  private final @Nullable Pipeline pipeline;
  private final Map<String, String> refusals = new LinkedHashMap<>();

  // What makes sync mode use a trainer where a direct solver is the default.
  private final Map<String, Object> ofSync = new LinkedHashMap<>();
  private final Map<Mode, List<Decision>> directPlans = new EnumMap<>(Mode.class);
  private final Map<String, Map<String, Object>> paramsByCall = new HashMap<>();

  /**
   * Copies one of Triptych's estimators, or the params of its MLlib namesake. Of a pipeline that
   * ends with one, the other stages are fitted once.
   */
  public ComparedEstimator(Estimator<?> compared, Dataset<?> rows, @Nullable Dataset<?> testRows) {
    pipeline = compared instanceof Pipeline whole && whole.getStages().length > 0 ? whole : null;
    PipelineStage last =
        pipeline == null ? compared : pipeline.getStages()[pipeline.getStages().length - 1];
    Params ours =
        last instanceof Trainable<?>
            ? last.copy(ParamMap.empty())
            : Trainable.named(last.getClass().getName());
    if (ours == null) {
      throw new InvalidInputException(
          "estimator: expected one of Triptych's, its MLlib namesake, or a pipeline that ends with one, got %s"
              .formatted(last.getClass().getSimpleName()));
    }
    given = (ModeParams<?>) last.copyValues(ours, ParamMap.empty());
    PipelineStage[] before =
        pipeline == null
            ? new PipelineStage[0]
            : Arrays.copyOf(pipeline.getStages(), pipeline.getStages().length - 1);
    PipelineModel features = new Pipeline().setStages(before).fit(rows);
    table = features.transform(rows);
    test = testRows == null ? null : features.transform(testRows);
    ((PipelineStage) given).transformSchema(table.schema());
    if (test != null) {
      ((PipelineStage) given).transformSchema(test.schema());
    }
  }

  /** Returns the options that follow from the params, except those that the user has given. */
  public List<String> options(Set<String> userOptions) {
    List<String> allowed =
        Stream.concat(
                Stream.of("--modes"),
                ComparisonKeys.options().stream()
                    .filter(key -> key.role().suitsEstimator())
                    .map(Key::toString))
            .toList();
    for (String option : userOptions) {
      require(
          allowed.contains(option),
          "%s: not supported with an estimator; set its params, or use %s",
          option,
          String.join(", ", allowed));
    }
    Map<String, Object> options =
        new TreeMap<>(Map.of("--data", "DataFrame", "--seed", given.getSeed()));
    Map<String, Object> set = setParams();
    // Whole fits keep all params. Timed steps have their own files, trace and end.
    ComparisonKeys.options().stream()
        .filter(
            key -> key.role() != Key.Role.FILES && key != Keys.SNAPSHOTS && key != Keys.REFINEMENT)
        .forEach(key -> options.putIfAbsent(key.toString(), set.get(key.paramName())));
    options.put(
        "--max-wait",
        set.containsKey("maxWait") ? (long) Math.ceil(1000 * given.getMaxWait()) + "ms" : null);
    options.remove("--deployment", "auto");
    if (Collections.disjoint(
        userOptions,
        List.of("--no-whole-fits", "--target", "--slow-worker", "--pace", "--compute-delay"))) {
      options.remove("--epochs"); // Whole fits keep the param, and the option would replace them.
    }
    options.values().removeIf(Objects::isNull);
    options.keySet().removeAll(userOptions);
    return options.entrySet().stream().map(each -> each.getKey() + "=" + each.getValue()).toList();
  }

  private Map<String, Object> setParams() {
    Map<String, Object> values = new TreeMap<>();
    for (Param<?> param : given.params()) {
      if (given.isSet(param)) {
        values.put(param.name(), given.getOrDefault(param));
      }
    }
    return values;
  }

  /** Reads the rows, and finds the problem that the modes train. */
  LoadedProblem load(Experiment experiment, Choice<Integer> workers, RowLimit limit) {
    require(
        experiment.timesWholeFits() || !experiment.modes().contains(Mode.MLLIB),
        "--modes mllib: an estimator is compared with MLlib's only in whole fits; omit mllib, or the target, stragglers and --no-whole-fits");
    require(
        test == null || experiment.timesWholeFits(),
        "test: an estimator is tested only in whole fits; omit the test rows, or the target, stragglers and --no-whole-fits");
    InputNotes notes = new InputNotes();
    RawTable all = RawTable.of("DataFrame", table);
    RawTable sample =
        new RowLimit(
                limit.maxValues() / ModelOptions.costPerValue(given().width()),
                limit.maxScan(),
                limit.seed())
            .apply(all, notes::sampled);
    Dataset<Row> rows =
        notes.sample() == null ? table : sample.rows().drop(RawTable.STATUS).toDF(table.columns());
    boolean caches = experiment.timesWholeFits() && !rows.storageLevel().isValid();
    Runnable uncache =
        () -> {
          if (caches) {
            rows.unpersist(false);
          }
        };
    try {
      // An unknown share counts as a tiny one.
      double share =
          notes.sample() == null ? 1 : Objects.requireNonNullElse(notes.sampleShare(), 0.0);
      LoadedProblem loaded = open(experiment, caches ? rows.cache() : rows, share, notes, workers);
      EstimatorFitter fitter = new EstimatorFitter(this, experiment, rows, share, workers);
      return loaded.with(
          () -> {
            loaded.close();
            fitter.close();
            uncache.run();
          },
          fitter);
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      uncache.run();
      throw e;
    }
  }

  /** Returns the problem of some rows, which are this share of all. */
  LoadedProblem open(
      Experiment experiment,
      Dataset<Row> rows,
      double share,
      InputNotes notes,
      Choice<Integer> workers) {
    ModeParams<?> own = (ModeParams<?>) given.copy(ParamMap.empty());
    own.clear(own.checkpointDir()).clear(own.resumeFrom());
    own.setNumWorkers(workers.value());
    own.setSeed(experiment.seed());
    if (experiment.epochs() != null && own.iteratesInEpochs()) {
      own.set("maxIter", (int) Math.ceil(experiment.epochs()));
    }
    ((Trainable<?>) own).adaptToSample(share);
    Fitting<?> fitting = ((Trainable<?>) own).open(rows);
    try {
      return loaded(experiment, problem(experiment, own, fitting, notes), fitting, notes, workers);
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      fitting.close();
      throw e;
    }
  }

  Dataset<Row> allRows() {
    return table;
  }

  /** Returns the rows that score the whole fits, or null to hold out some. */
  @Nullable Dataset<Row> test() {
    return test;
  }

  Mode mode() {
    return OptionName.parse(Mode.class, given.getMode());
  }

  /** Returns the estimator as it was given. */
  Trainable<?> given() {
    return (Trainable<?>) given;
  }

  /** Returns the plan of a mode that fits without a trainer, or no lines. */
  List<Decision> directPlan(Mode mode) {
    return directPlans.getOrDefault(mode, List.of());
  }

  /** Asks each mode for its problem. They share one, so a mode with another model is left out. */
  private TrainingProblem problem(
      Experiment experiment, ModeParams<?> own, Fitting<?> fitting, InputNotes notes) {
    TrainingProblem shared = null;
    IllegalArgumentException invalid = null;
    // Sync comes last, because its problem has the smooth loss that L-BFGS needs.
    for (Mode mode :
        experiment.modes().stream()
            .filter(each -> each != Mode.MLLIB)
            .sorted(Comparator.reverseOrder())
            .toList()) {
      own.setMode(mode.optionName());
      try {
        Solver<?> solver = fitting.solver().get();
        if (solver.problem() == null) {
          directPlans.put(mode, solver.plan().get());
        }
        Solver<?> timed =
            solver.problem() == null && mode == Mode.SYNC ? ownSolver(own, fitting) : solver;
        TrainingProblem problem = timed.problem() == null ? null : timed.problem().get();
        if (problem == null) {
          refusals.put(mode.optionName(), "it leaves the fit to " + nameOf(solver));
        } else if (shared != null
            && (shared.ownSolver() == null) != (problem.ownSolver() == null)) {
          refusals.put(
              mode.optionName(),
              "the gossip algorithm trains another model, on single ratings; clear gossipAlgorithm");
        } else {
          shared = problem;
          if (solver.problem() == null && !experiment.timesWholeFits()) {
            notes.add("Sync", "timed with L-BFGS, where fit would use " + nameOf(solver));
          }
        }
      } catch (IllegalArgumentException e) {
        invalid = e;
        refusals.put(mode.optionName(), InvalidInputException.firstLine(e));
      }
    }
    if (shared != null) {
      return shared;
    } else if (invalid != null && new HashSet<>(refusals.values()).size() == 1) {
      throw invalid;
    }
    throw new InvalidInputException(
        new TreeMap<>(refusals)
            .entrySet().stream()
                .map(each -> each.getKey() + ": " + each.getValue())
                .collect(
                    Collectors.joining(
                        "; ", "estimator: no mode can be compared, so just call fit. ", "")));
  }

  private static String nameOf(Solver<?> direct) {
    Decision line = direct.plan().get().get(0);
    return line.value() + " (" + line.reason() + ")";
  }

  private Solver<?> ownSolver(ModeParams<?> own, Fitting<?> fitting) {
    ofSync.putAll(((Trainable<?>) own).trainerParams());
    ofSync.forEach(own::set);
    return fitting.solver().get();
  }

  private LoadedProblem loaded(
      Experiment experiment,
      TrainingProblem problem,
      Fitting<?> fitting,
      InputNotes notes,
      Choice<Integer> workers) {
    Objective objective = problem.objective();
    Request request = experiment.layout(workers, problem.validationRequest());
    QualityTarget target = experiment.target().quality();
    require(
        target == null || !ModelFamily.metricOf(objective.model()).isRanking(),
        "--target %s: implicit feedback takes no such target; name an objective, or no target",
        target);
    experiment.checkTarget(objective.model().labelKind(), name());
    TrainingData rows = problem.rows().apply(request);
    LoadedProblem.Input input =
        new LoadedProblem.Input(
            rows, InputSchema.ofVectors(rows.numFeatures(), List.of(), 1), null, null, null);
    return new LoadedProblem(
        problem,
        input,
        notes,
        new RunsFile.Problem(
            name(),
            objective.lambda(),
            objective.model().numParameters() > objective.model().numPenalized(),
            experiment.target().objective(),
            null),
        LoadedProblem.facts(
            "DataFrame",
            input,
            objective.model(),
            null,
            Map.of("estimator", call(Map.of(), Set.of("mode")))),
        null,
        fitting::close,
        null,
        null);
  }

  private String name() {
    return given.getClass().getSimpleName();
  }

  /** Returns why modes cannot be compared, by their names. */
  Map<String, String> refusals() {
    return refusals;
  }

  /** Returns the constructor call of the estimator with a variant's params, and remembers them. */
  String call(Mode mode, Map<String, Object> params, Experiment experiment) {
    Map<String, Object> all = new LinkedHashMap<>(params);
    all.putAll(mode == Mode.SYNC && !experiment.timesWholeFits() ? ofSync : Map.of());
    if (experiment.seed() != given.getSeed()) {
      all.put("seed", experiment.seed());
    }
    String call = call(all, Set.of());
    paramsByCall.put(call, all);
    return call;
  }

  private String call(Map<String, Object> params, Set<String> without) {
    Map<String, Object> all = new LinkedHashMap<>(setParams());
    all.keySet().removeAll(without);
    all.keySet().removeAll(List.of("checkpointDir", "resumeFrom")); // A URL may hold a password.
    all.putAll(params);
    return name() + "(" + EstimatorCall.arguments(all) + ")";
  }

  /** Returns the params that a recommended call changes. */
  public Map<String, Object> params(String call) {
    return new LinkedHashMap<>(Objects.requireNonNull(paramsByCall.get(call)));
  }

  /** Returns the rows that the estimator does not mark for validation. */
  Dataset<?> trainingRows(Dataset<?> rows) {
    return ValidationColumn.training(given, rows);
  }

  /** Returns what was compared, with the params of a recommended call. */
  public Estimator<?> recommended(String call) {
    if (pipeline == null) {
      return estimator(call);
    }
    PipelineStage[] stages = pipeline.copy(ParamMap.empty()).getStages();
    stages[stages.length - 1] = estimator(call);
    return new Pipeline().setStages(stages);
  }

  /** Returns a new estimator for a recommended call. */
  Estimator<?> estimator(String call) {
    Params copy = given.copy(ParamMap.empty());
    params(call).forEach(copy::set);
    return (Estimator<?>) copy;
  }
}
