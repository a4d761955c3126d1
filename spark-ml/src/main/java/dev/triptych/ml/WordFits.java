package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.words.SkipGram;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.data.Corpus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.feature.Word2Vec;
import org.apache.spark.ml.feature.Word2VecModel;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/** The solver of one {@link Word2Vec} fit, and its cache. Internal; public for the subpackage. */
public final class WordFits implements AutoCloseable {
  private final ModeParams<?> params;
  private final Word2Vec mllib;
  private final Dataset<?> dataset;
  private @Nullable Corpus corpus;

  /** Takes an estimator with the params of MLlib's {@code Word2Vec}. Runs no job. */
  public WordFits(ModeParams<?> params, Dataset<?> dataset) {
    this.params = params;
    this.mllib = params.copyValues(new Word2Vec(params.uid()), ParamMap.empty());
    this.dataset = dataset;
  }

  /** Reads the sentences, and returns their solver. */
  public Solver<Word2VecModel> solver() {
    mllib.transformSchema(dataset.schema());
    if (params.getMaxIter() == 0 && !params.isSet(params.epochs())) {
      return Solver.mllib(params, "maxIter is 0, so the vectors stay random", this::untrained);
    }
    Corpus sentences = corpus();
    SkipGram model = model();
    ModeTraining training = new ModeTraining(params);
    return training.solver(
        new TrainingProblem(
            new Objective(model, 0),
            request -> sentences.assign(request, model, params.getSeed()),
            null,
            this::validation,
            training.generalization(model, null),
            List.of(),
            false,
            null),
        (planned, run) -> RunSummary.remembered(mllibModel(model, run), run));
  }

  private Word2VecModel untrained() {
    String name = mllib.getInputCol();
    return mllib.fit(
        ValidationColumn.training(params, dataset)
            .filter(functions.col(name).isNotNull())
            .select(functions.array_compact(functions.col(name)).as(name)));
  }

  private Corpus corpus() {
    if (corpus == null) {
      corpus =
          new Corpus(
              sentences(ValidationColumn.training(params, dataset)),
              mllib.getMinCount(),
              mllib.getMaxSentenceLength(),
              mllib.getVectorSize());
    }
    return corpus;
  }

  private Dataset<Row> sentences(Dataset<?> rows) {
    return rows.select(functions.col(mllib.getInputCol()));
  }

  private @Nullable JavaRDD<ExampleBlock> validation() {
    Dataset<?> rows = ValidationColumn.validation(params, dataset);
    if (rows == null) {
      return null;
    }
    ValidationColumn.requireRows(params, rows.limit(1).count());
    return encode(rows);
  }

  /** Returns other rows as sentences of the training vocabulary. */
  public JavaRDD<ExampleBlock> encode(Dataset<?> rows) {
    return corpus().encode(sentences(rows));
  }

  /** Reads the sentences, and returns the model that they and the params define. */
  public SkipGram model() {
    Corpus sentences = corpus();
    int numWords = sentences.vocabulary().size();
    require(
        numWords > 0,
        "%s: the vocabulary is empty, because no word of %s occurs at least %d times; lower minCount",
        params.uid(),
        mllib.getInputCol(),
        Math.max(1, mllib.getMinCount()));
    require(
        sentences.numSentences() > 0,
        "%s: expected a sentence with two words of the vocabulary in %s, got none; split the text into words, or lower minCount",
        params.uid(),
        mllib.getInputCol());
    return new SkipGram(
        sentences.vocabulary().counts(),
        mllib.getVectorSize(),
        mllib.getWindowSize(),
        (double) sentences.numTokens() / (double) sentences.numSentences());
  }

  private Word2VecModel mllibModel(SkipGram model, TrainingRun run) {
    Map<String, Object> numbers = new HashMap<>(corpus().vocabulary().numbers());
    return new Word2VecModel(
        params.uid(),
        new org.apache.spark.mllib.feature.Word2VecModel(
            scala.collection.immutable.Map$.MODULE$.from(CollectionConverters.asScala(numbers)),
            model.wordVectors(run.collectedWeights())));
  }

  @Override
  public void close() {
    if (corpus != null) {
      corpus.close();
    }
  }
}
