package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.data.IdMap;
import dev.triptych.core.family.fm.EmbeddingTable;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.incremental.BatchIds;
import dev.triptych.core.incremental.BatchProblem;
import dev.triptych.core.incremental.FeatureRows;
import dev.triptych.core.incremental.IncrementalPlan;
import dev.triptych.core.incremental.Totals;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.Decision;
import dev.triptych.ml.history.LearnerFolder;
import dev.triptych.ml.history.TableHeader;
import dev.triptych.spark.checkpoint.CheckpointDirectory.Saved;
import dev.triptych.spark.data.BlockTransform;
import dev.triptych.spark.data.EncodedRows;
import dev.triptych.spark.data.IdInput;
import dev.triptych.spark.data.IdRows;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.PackedRows;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.ids.Embeddings;
import dev.triptych.spark.ids.EntryTable;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/**
 * A batch of an {@link EmbeddingEstimator}. It takes the entries that it needs from the learner's
 * table, trains like a batch of wide vectors, and writes the next table.
 */
final class IdBatch implements LearnerBatch {
  /** The size of the vectors, for a planner that asks: any number of IDs may follow. */
  private static final int OPEN_ENDED = Integer.MAX_VALUE;

  private final EmbeddingEstimator<?, ?> params;
  private final Dataset<?> dataset;
  private final LearnerFolder folder;
  private final @Nullable TableHeader before;
  private @Nullable IdInput input;
  private @Nullable Encoded encoded;
  private @Nullable PackedRows rows;

  private record Encoded(
      BatchIds ids, FeatureScaling scaling, DatasetStatistics statistics, String checksum) {}

  private IdBatch(EmbeddingEstimator<?, ?> params, Dataset<?> dataset, LearnerFolder folder) {
    this.params = params;
    this.dataset = dataset;
    this.folder = folder;
    this.before = folder.latest() == null ? null : Objects.requireNonNull(folder.latest()).table();
  }

  static Incremental.Learnable learnable(EmbeddingEstimator<?, ?> params) {
    boolean isPenaltySet = params.isSet(params.regParam());
    Incremental.Learnable.refuse(
        isPenaltySet && params.getFactorSize() == 0, "regParam without factors");
    return new Incremental.Learnable(
        (batch, folder) -> new IdBatch(params, batch, folder),
        numClasses -> kind(params),
        new BatchProblem.Penalty(
            labels -> new Regularizer(0, 0),
            false,
            isPenaltySet ? labels -> params.weightDecay(labels.unit()) : null),
        (trained, weights, keys, folder) -> params.model(embeddings(folder, trained, weights)),
        null);
  }

  private static Model kind(EmbeddingEstimator<?, ?> params) {
    return params.getFactorSize() == 0
        ? new LinearModel(params.loss(), 1, true)
        : new FactorizationMachine(
            params.loss(), 1, params.getFactorSize(), EmbeddingFit.INITIAL_SCALE);
  }

  private IdInput input() {
    if (input == null) {
      input = new IdInput(params.selected(dataset), params.reader(dataset), false);
    }
    return input;
  }

  @Override
  public DatasetStatistics statistics() {
    FeatureStatistics labels = input().seen().labels();
    return labels.numRows() == 0
        ? new DatasetStatistics(OPEN_ENDED, labels, labels, new double[0])
        : encoded().statistics;
  }

  private Encoded encoded() {
    if (encoded == null) {
      FeatureScaling scaling =
          before == null
              ? input()
                  .standardizing(
                      IncrementalPlan.centered(kind(params), input().seen().features(), OPEN_ENDED))
              : before.scaling();
      requireColumns(scaling);
      String checksum = BadBatch.checksum(input().hashed());
      IdMap counts = input().counts();
      int numNumeric = scaling.factors().length;
      int numColumns = params.getIdCols().length;
      BatchIds ids =
          new BatchIds(
              before == null
                  ? new BatchIds.Vocabulary(numNumeric, numColumns, (long) numNumeric + numColumns)
                  : before.vocabulary(),
              table(folder, before).find(counts, folder.kept().keys()),
              counts,
              number(),
              params.getMinCount(),
              folder.kept());
      rows = input().encode(ids.columns(), ids.keys().length, scaling);
      FeatureStatistics features = rows.statistics(ids.keys().length);
      encoded =
          new Encoded(
              ids,
              scaling,
              new DatasetStatistics(OPEN_ENDED, features, input().seen().labels(), new double[0]),
              checksum);
    }
    return encoded;
  }

  private void requireColumns(FeatureScaling scaling) {
    List<String> names = new EmbeddingSchema(params).inputNames();
    List<String> expected = before == null ? names : before.columns();
    require(
        names.equals(expected),
        "idCols and featuresCol: expected %s as before, got %s",
        expected,
        names);
    int size = input().seen().features().numFeatures();
    require(
        size == scaling.factors().length,
        "column %s: expected vectors of size %d as before, got %d",
        params.getFeaturesCol(),
        scaling.factors().length,
        size);
  }

  private long number() {
    return before == null ? 1 : before.numBatches() + 1;
  }

  private static EntryTable table(LearnerFolder folder, @Nullable TableHeader saved) {
    return saved == null
        ? new EntryTable(SparkSession.active(), null, new EntryTable.Size(0, 0))
        : new EntryTable(SparkSession.active(), folder.pathOf(saved.name()), saved.size());
  }

  @Override
  public String checksum() {
    return encoded().checksum;
  }

  @Override
  public JavaRDD<ExampleBlock> blocks() {
    return Objects.requireNonNull(rows).blocks();
  }

  @Override
  public long keyOf(int column) {
    return encoded().ids.keys()[column];
  }

  /** The columns have all features of the kept rows from the start. */
  @Override
  public long[] keys(long[] required) {
    return encoded().ids.keys();
  }

  /** The numeric features are centered already. */
  @Override
  public Totals firstTotals(Model kind) {
    return Totals.uncentered(OPEN_ENDED, statistics().features());
  }

  @Override
  public FeatureRows known(FeatureRows head) {
    return encoded().ids.known(head);
  }

  @Override
  public TrainingData assign(Request request, Model model, ExampleBlock replayed) {
    SparkContext spark = dataset.sparkSession().sparkContext();
    PackedRows own = Objects.requireNonNull(rows);
    rows = replayed.numRows() == 0 ? own : own.plus(LearnerBatch.distributed(replayed, spark));
    DatasetStatistics all = statistics().plus(replayed);
    double weightScale = (double) all.numRows() / all.labels().weightSum();
    BlockTransform labeling = IdRows.labeling(params.isClassifier(), 0, weightScale);
    EncodedRows training =
        EncodedRows.of(
            rows,
            LoadOptions.of(1, params.getSeed(), model.labelKind()),
            labeling,
            model.numFeatures(),
            false);
    return training.assign(
        training.layout(
            request, model.parametersPerFeature(), 0, false, spark.defaultParallelism()),
        new DataProfile(all.labels(), all.features()));
  }

  @Override
  public Saved save(FeatureRows trained, int expireAfter) {
    BatchIds ids = encoded().ids;
    FeatureRows head = ids.finish(trained);
    String name = folder.newTableName();
    long oldest = expireAfter == 0 ? 0 : number() - expireAfter + 1;
    EntryTable.Size size =
        table(folder, before).writeWith(ids.entries(), oldest, folder.pathOf(name));
    long[] headCounts = new long[ids.vocabulary().headSize()];
    Arrays.setAll(
        headCounts,
        j ->
            statistics().features().numNonZeros(j) + (before == null ? 0 : before.headCounts()[j]));
    List<String> columns = new EmbeddingSchema(params).inputNames();
    return new Saved(
        head,
        new TableHeader(
            name,
            size,
            columns,
            encoded().scaling,
            ids.vocabulary(),
            headCounts,
            number(),
            expireAfter),
        ListUtils.union(
            input().outlierLines(),
            List.of(
                new Decision(
                    "Dictionary",
                    Choice.text(
                        "%,d IDs, %,d of them new; %,d rarer ones are counted",
                        size.numAdmitted(), ids.numAdmitted(), size.numIds() - size.numAdmitted()),
                    "those in at least " + params.getMinCount() + " of all rows"),
                expireAfter == 0
                    ? new Decision("Expiry", "none", "expireAfter is not set")
                    : new Decision(
                        "Expiry",
                        "IDs that the last " + expireAfter + " batches lack",
                        Choice.SET))));
  }

  /** Joins the weights of the head, which end with the intercept, with the latest table. */
  private static Embeddings embeddings(LearnerFolder folder, Model trained, double[] weights) {
    TableHeader saved = Objects.requireNonNull(Objects.requireNonNull(folder.latest()).table());
    BatchIds.Vocabulary keys = saved.vocabulary();
    int width = trained.parametersPerFeature();
    IdMap counts = Embeddings.headIds(keys.numNumeric(), saved.headCounts());
    Embeddings.Header header =
        new Embeddings.Header(
            saved.columns(),
            keys.numColumns(),
            keys.headSize() + saved.size().numAdmitted(),
            width,
            weights[weights.length - 1],
            saved.scaling());
    double[] units = new double[width];
    Arrays.fill(units, 1);
    return table(folder, saved).embeddings(header, EmbeddingTable.of(counts, weights, units));
  }

  @Override
  public void close() {
    if (rows != null) {
      rows.close();
    }
    if (input != null) {
      input.close();
    }
  }
}
