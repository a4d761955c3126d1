package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.train.ServedWeights;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.training.TrainingProblem;
import dev.triptych.spark.checkpoint.RowSketch;
import dev.triptych.spark.data.IdRows;
import dev.triptych.spark.ids.Embeddings;
import dev.triptych.spark.ids.TrainedEmbeddings;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.Dataset;
import org.jspecify.annotations.Nullable;

/** Turns the params and rows of an {@link EmbeddingEstimator} into a problem, and owns the rows. */
final class EmbeddingFit implements AutoCloseable {
  /** Uniform factors with a standard deviation of 0.01. */
  static final double INITIAL_SCALE = 0.01 * Math.sqrt(3);

  private final EmbeddingEstimator<?, ?> params;
  private final Dataset<?> dataset;

  private @Nullable IdRows rows;

  EmbeddingFit(EmbeddingEstimator<?, ?> params, Dataset<?> dataset) {
    this.params = params;
    this.dataset = dataset;
  }

  private IdRows rows() {
    if (rows == null) {
      rows =
          new IdRows(
              params.selected(ValidationColumn.training(params, dataset)),
              params.reader(dataset),
              params.getMinCount(),
              new ModeTraining(params).balancesLoad());
    }
    return rows;
  }

  Solver<Embeddings> solver() {
    IdRows read = rows();
    FactorizationMachine machine = machine(read);
    Result result =
        new Result(
            machine,
            read.converter(dataset.sparkSession(), new EmbeddingSchema(params).inputNames()));
    ModeTraining training = new ModeTraining(params).filling(result);
    training.findCheckpoints(() -> RowSketch.of(read.blocks()));
    List<Decision> lines = new ArrayList<>(read.readingLines());
    lines.add(dictionaryLine(read, machine));
    return training.solver(
        new TrainingProblem(
            new Objective(machine, 0),
            request -> read.assign(request, machine, params.getSeed()),
            null,
            this::validation,
            training.validationRequest(machine, weightDecay(read.labels())),
            lines,
            false,
            null),
        (planned, run) -> RunSummary.remembered(result.of(run), run));
  }

  private Decision dictionaryLine(IdRows read, FactorizationMachine machine) {
    return new Decision(
        "Dictionary",
        String.format(
            Locale.ROOT,
            "%,d IDs, %,d weights",
            read.dictionary().numIds(),
            machine.numParameters()),
        "those in at least " + params.getMinCount() + " of the rows");
  }

  /** A classifier's score has the log odds of the labels as its offset. */
  private FactorizationMachine machine(IdRows read) {
    int numFeatures = read.dictionary().numFeatures();
    long numWeights = (numFeatures + 1L) * (params.getFactorSize() + 1L);
    require(
        numWeights <= ExampleBlock.MAX_ENTRIES,
        "idCols: expected at most %,d weights, got %,d for %,d IDs; raise minCount, or lower factorSize",
        ExampleBlock.MAX_ENTRIES,
        numWeights,
        read.dictionary().numIds());
    double half = 0.5 / (double) read.labels().numRows();
    double rate = read.labels().mean(0);
    return new FactorizationMachine(
        params.loss(),
        numFeatures,
        params.getFactorSize(),
        true,
        true,
        params.isClassifier()
            ? FeatureStatistics.rounded(1, Math.log((rate + half) / (1 - rate + half)))
            : 0,
        INITIAL_SCALE,
        WeightDecay.NONE);
  }

  private @Nullable WeightDecay weightDecay(FeatureStatistics labels) {
    double deviation = Math.sqrt(labels.variance(0));
    double unit = deviation == 0 ? 1 : FeatureStatistics.rounded(deviation, deviation);
    return params.isSet(params.regParam()) ? params.weightDecay(unit) : null;
  }

  private @Nullable JavaRDD<ExampleBlock> validation() {
    Dataset<?> marked = ValidationColumn.validation(params, dataset);
    return marked == null
        ? null
        : rows()
            .encode(params.selected(marked), count -> ValidationColumn.requireRows(params, count));
  }

  @Override
  public void close() {
    if (rows != null) {
      rows.close();
    }
  }

  /** Makes the table from the servers' weights, or from those that the run returns. */
  private static final class Result implements ModeTraining.Table {
    private final FactorizationMachine machine;
    private final TrainedEmbeddings converter;
    private @Nullable Plan plan;
    private @Nullable Embeddings copied;

    Result(FactorizationMachine machine, TrainedEmbeddings converter) {
      this.machine = machine;
      this.converter = converter;
    }

    @Override
    public void expect(Plan planned) {
      plan = planned;
    }

    @Override
    public void save(ServedWeights weights) {
      copied =
          converter.of(
              machine,
              keys -> weights.read(keys),
              Objects.requireNonNull(plan).transform().rows().change());
    }

    Embeddings of(TrainingRun run) {
      return run.weights() == null
          ? Objects.requireNonNull(copied)
          : converter.of(machine, run.collectedWeights());
    }
  }
}
