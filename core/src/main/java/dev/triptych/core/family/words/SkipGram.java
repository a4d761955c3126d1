package dev.triptych.core.family.words;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.TokenRows;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.kernel.PairKernel;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.ModelFamily;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Skip-gram with negative sampling (Mikolov et al., NIPS 2013): a logistic regression that tells
 * words that occur near each other from random pairs, by the dot product of two vectors. Of V
 * words, word j has the input vector of feature j and the output vector of feature V + j.
 *
 * <p>A row is either a sentence of {@link TokenRows}, or one pair with its two features and the
 * label −1 or +1. The loss of a sentence is the mean over its fixed {@link #pairs}. Training draws
 * new pairs in every epoch.
 */
public final class SkipGram implements ModelFamily.Member {
  private static final long serialVersionUID = 1L;
  private static final Loss LOSS = new LogisticLoss();

  private static final double INITIAL_SCALE = 0.1;

  /** Evaluating all pairs would take as long as training on them. */
  private static final int TOKENS_PER_FIXED_PAIR = 8;

  private final long[] counts;
  private final int vectorSize;
  private final int window;
  private final double meanLength;
  private final int numFeatures;
  private transient volatile @Nullable WordSampling sampling;

  /**
   * Creates a model.
   *
   * @param counts of the tokens of each word, in descending order; not copied
   * @param window the largest distance within a pair
   * @param meanLength of the sentences
   */
  public SkipGram(long[] counts, int vectorSize, int window, double meanLength) {
    this(counts, vectorSize, window, meanLength, Math.multiplyExact(2, counts.length));
  }

  private SkipGram(long[] counts, int vectorSize, int window, double meanLength, int numFeatures) {
    check(
        counts.length > 0 && vectorSize > 0 && window > 0,
        "expected positive sizes, got %s",
        List.of(counts.length, vectorSize, window));
    Model.requireArray((long) numFeatures * vectorSize);
    this.counts = counts;
    this.vectorSize = vectorSize;
    this.window = window;
    this.meanLength = meanLength;
    this.numFeatures = numFeatures;
  }

  public int numWords() {
    return counts.length;
  }

  public int window() {
    return window;
  }

  /** Estimates the pairs of a token. Its window has a random size, and ends with its sentence. */
  public double pairsPerToken() {
    return Math.min(window + 1.0, meanLength - 1);
  }

  /** Estimates the pairs that the word of the median token has in an epoch. */
  public double medianPairs() {
    return pairsPerToken() * (double) sampling().medianCount();
  }

  public WordSampling sampling() {
    WordSampling known = sampling;
    if (known == null) {
      known = new WordSampling(counts);
      sampling = known;
    }
    return known;
  }

  /** Returns pairs and their negatives for some sentences. They depend only on the words. */
  public ExampleBlock pairs(ExampleBlock sentences) {
    IntStream.Builder features = IntStream.builder();
    for (int row = 0; row < sentences.numRows(); row++) {
      addPairs(sentences, row, features);
    }
    return asRows(features);
  }

  private void addPairs(ExampleBlock sentences, int row, IntStream.Builder features) {
    SplittableRandom random = new SplittableRandom(sentences.rowHash(row));
    int[] words = TokenRows.words(sentences, row);
    int length = sampling().subsample(words, random);
    if (length < 2) {
      words = TokenRows.words(sentences, row);
      length = words.length;
    }
    for (int done = 0; done < words.length; done += TOKENS_PER_FIXED_PAIR) {
      int center = random.nextInt(length);
      int reach = Math.min(length, 1 + random.nextInt(window));
      int other = random.nextInt(Math.max(0, center - reach), Math.min(length - 1, center + reach));
      int input = words[other < center ? other : other + 1];
      features.add(input).add(numWords() + words[center]);
      for (int k = 0; k < PairKernel.NUM_NEGATIVES; k++) {
        features.add(input).add(numWords() + sampling().drawNegativeFor(words[center], random));
      }
    }
  }

  private ExampleBlock asRows(IntStream.Builder features) {
    int[] columns = features.build().toArray();
    double[] labels = new double[columns.length / 2];
    Arrays.setAll(labels, row -> row % (1 + PairKernel.NUM_NEGATIVES) == 0 ? 1 : -1);
    int[] offsets = IntStream.rangeClosed(0, labels.length).map(row -> 2 * row).toArray();
    return ExampleBlock.sparse(numFeatures, labels, offsets, columns, null);
  }

  /** Returns the loss of a row, and adds its gradient times the scale unless that is 0. */
  private double loss(
      ExampleBlock block, int row, double[] weights, double scale, double[] gradient) {
    double label = block.label(row);
    if (label == 0) {
      IntStream.Builder features = IntStream.builder();
      addPairs(block, row, features);
      ExampleBlock pairs = asRows(features);
      return addLossGradient(pairs, weights, scale / pairs.numRows(), gradient) / pairs.numRows();
    }
    double score = score(block, row, weights);
    if (scale != 0) {
      int input = block.columnAt(row, 0) * vectorSize;
      int output = block.columnAt(row, 1) * vectorSize;
      double slope = scale * LOSS.derivative(score, label);
      Kernels.axpy(slope, weights, output, gradient, input, vectorSize);
      Kernels.axpy(slope, weights, input, gradient, output, vectorSize);
    }
    return LOSS.value(score, label);
  }

  @Override
  public ModelFamily family() {
    return new SkipGramFamily(this);
  }

  /** Scores a pair; a sentence has the score 0. */
  @Override
  public double score(ExampleBlock block, int row, double[] weights) {
    return block.label(row) == 0
        ? 0
        : Kernels.dot(
            weights,
            block.columnAt(row, 0) * vectorSize,
            weights,
            block.columnAt(row, 1) * vectorSize,
            vectorSize);
  }

  @Override
  public double lossSum(ExampleBlock block, double[] weights) {
    return addLossGradient(block, weights, 0, new double[0]);
  }

  @Override
  public double addLossGradient(
      ExampleBlock block, double[] weights, double scale, double[] gradient) {
    double sum = 0;
    for (int row = 0; row < block.numRows(); row++) {
      sum += block.weight(row) * loss(block, row, weights, scale * block.weight(row), gradient);
    }
    return sum;
  }

  @Override
  public void addGradient(
      ExampleBlock block,
      int[] rows,
      int from,
      int to,
      double[] weights,
      double scale,
      double[] gradient) {
    addLossGradient(block.pick(Arrays.copyOfRange(rows, from, to)), weights, scale, gradient);
  }

  @Override
  public int numFeatures() {
    return numFeatures;
  }

  @Override
  public int parametersPerFeature() {
    return vectorSize;
  }

  @Override
  public int numParameters() {
    return numFeatureParameters();
  }

  @Override
  public LabelKind labelKind() {
    return LabelKind.BINARY;
  }

  @Override
  public double curvatureBound(double squaredNorm) {
    return 0.25;
  }

  /** Output vectors start at 0. */
  @Override
  public InitialWeights initialWeights(long seed) {
    InitialWeights.Range inputs =
        new InitialWeights.Range(
            (long) numWords() * vectorSize, INITIAL_SCALE / Math.sqrt(vectorSize));
    return new InitialWeights.Drawn(seed, 0, 1, 0, List.of(inputs));
  }

  /**
   * Returns the input vectors, one word after the other. Adding the outputs would cancel what words
   * have in common that replace each other, because those never occur together.
   */
  public float[] wordVectors(double[] weights) {
    float[] vectors = new float[numWords() * vectorSize];
    for (int j = 0; j < vectors.length; j++) {
      vectors[j] = (float) weights[j];
    }
    return vectors;
  }

  /** Returns a model for renumbered pairs, which cannot evaluate sentences. */
  @Override
  public SkipGram withNumFeatures(int newNumFeatures) {
    return new SkipGram(counts, vectorSize, window, meanLength, newNumFeatures);
  }
}
