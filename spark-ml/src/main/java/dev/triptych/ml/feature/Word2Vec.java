package dev.triptych.ml.feature;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.EstimatorWriter;
import dev.triptych.ml.ModeParams;
import dev.triptych.ml.RunSummary;
import dev.triptych.ml.Trainable;
import java.util.List;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.feature.Word2VecModel;
import org.apache.spark.ml.param.DoubleParam;
import org.apache.spark.ml.param.IntParam;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.util.DefaultParamsReader;
import org.apache.spark.ml.util.DefaultParamsWritable;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.ml.util.MLReader;
import org.apache.spark.ml.util.MLWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.types.StructType;
import org.jspecify.annotations.Nullable;

/**
 * Learns a vector for each word or item by skip-gram with negative sampling. It has the params of
 * MLlib's estimator, which is final and therefore not its superclass, and {@code fit} returns
 * MLlib's model.
 */
public class Word2Vec extends Estimator<Word2VecModel>
    implements ModeParams<Word2Vec>, Trainable<Word2VecModel>, DefaultParamsWritable {
  private static final long serialVersionUID = 1L;

  /** Defines the params. It has the same uid, so they belong to this estimator too. */
  private final org.apache.spark.ml.feature.Word2Vec mllib;

  public Word2Vec() {
    this(Identifiable.randomUID("w2v"));
  }

  public Word2Vec(String uid) {
    mllib = new org.apache.spark.ml.feature.Word2Vec(uid);
    ModeParams.setDefaults(this);
    mllib.copyValues(this, ParamMap.empty());
  }

  @Override
  public String uid() {
    return mllib.uid();
  }

  @Override
  public Word2VecModel fit(Dataset<?> dataset) {
    return open(dataset).fit();
  }

  @Override
  public Fitting<Word2VecModel> open(Dataset<?> dataset) {
    WordFits fits = new WordFits(this, dataset);
    return new Fitting<>(
        dataset,
        fits,
        () -> fits.solver().map(model -> copyValues(model.setParent(this), ParamMap.empty())));
  }

  @Override
  public StructType transformSchema(StructType schema) {
    return mllib().transformSchema(schema);
  }

  @Override
  public List<String> unusedParams() {
    return List.of("numPartitions");
  }

  @Override
  public Word2Vec copy(ParamMap extra) {
    return defaultCopy(extra);
  }

  @Override
  public int width() {
    return getVectorSize();
  }

  @Override
  public boolean alwaysUsesStepSize() {
    return true;
  }

  @Override
  public org.apache.spark.ml.feature.Word2Vec mllib() {
    return copyValues(mllib.copy(ParamMap.empty()), ParamMap.empty());
  }

  /** The loss needs the output vectors and the word counts, which MLlib's model lacks. */
  @Override
  public @Nullable FitQuality quality(Model<?> model, Dataset<Row> training, Dataset<Row> heldOut) {
    TrainingRun run = RunSummary.find(model);
    double[] weights = run == null ? null : run.weights();
    try (WordFits fits = new WordFits(this, training)) {
      return weights == null ? null : fits.quality(weights, heldOut);
    }
  }

  @Override
  public MLWriter write() {
    return new EstimatorWriter(this);
  }

  /** Returns a reader of what {@code save} has written. */
  public static MLReader<Word2Vec> read() {
    return new DefaultParamsReader<>();
  }

  /** Reads what {@code save} has written. */
  public static Word2Vec load(String path) {
    return read().load(path);
  }

  @Override
  public DoubleParam stepSize() {
    return mllib.stepSize();
  }

  @Override
  public Word2Vec setStepSize(double value) {
    return ModeParams.super.setStepSize(value);
  }

  @Override
  public Word2Vec setSeed(long value) {
    return ModeParams.super.setSeed(value);
  }

  public Param<String> inputCol() {
    return mllib.inputCol();
  }

  public String getInputCol() {
    return getOrDefault(inputCol());
  }

  /** Sets the column of sentences, which are arrays of strings. */
  public Word2Vec setInputCol(String value) {
    return (Word2Vec) set(inputCol(), value);
  }

  public Param<String> outputCol() {
    return mllib.outputCol();
  }

  public String getOutputCol() {
    return getOrDefault(outputCol());
  }

  /** Sets the column in which the model puts the mean vector of each sentence. */
  public Word2Vec setOutputCol(String value) {
    return (Word2Vec) set(outputCol(), value);
  }

  public IntParam vectorSize() {
    return mllib.vectorSize();
  }

  public int getVectorSize() {
    return (int) getOrDefault(vectorSize());
  }

  /** Sets the length of the vectors; 100 by default. */
  public Word2Vec setVectorSize(int value) {
    return (Word2Vec) set(vectorSize(), value);
  }

  public IntParam windowSize() {
    return mllib.windowSize();
  }

  public int getWindowSize() {
    return (int) getOrDefault(windowSize());
  }

  /** Sets the largest distance between two words of a pair; 5 by default. */
  public Word2Vec setWindowSize(int value) {
    return (Word2Vec) set(windowSize(), value);
  }

  public IntParam minCount() {
    return mllib.minCount();
  }

  public int getMinCount() {
    return (int) getOrDefault(minCount());
  }

  /** Sets how often a word must occur to get a vector; 5 by default. */
  public Word2Vec setMinCount(int value) {
    return (Word2Vec) set(minCount(), value);
  }

  public IntParam maxSentenceLength() {
    return mllib.maxSentenceLength();
  }

  public int getMaxSentenceLength() {
    return (int) getOrDefault(maxSentenceLength());
  }

  /** Sets the length at which sentences are cut; 1,000 by default, and at most 10,000 counts. */
  public Word2Vec setMaxSentenceLength(int value) {
    return (Word2Vec) set(maxSentenceLength(), value);
  }

  public IntParam maxIter() {
    return mllib.maxIter();
  }

  @Override
  public int getMaxIter() {
    return (int) getOrDefault(maxIter());
  }

  /** Sets the epochs. If not set, the plan chooses them from the size of the corpus. */
  public Word2Vec setMaxIter(int value) {
    return (Word2Vec) set(maxIter(), value);
  }

  public IntParam numPartitions() {
    return mllib.numPartitions();
  }

  public int getNumPartitions() {
    return (int) getOrDefault(numPartitions());
  }

  /** Has no effect; see {@link #setNumReplicas}. */
  public Word2Vec setNumPartitions(int value) {
    return (Word2Vec) set(numPartitions(), value);
  }
}
