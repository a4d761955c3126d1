package dev.triptych.core.family.words;

import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * Which tokens {@link SkipGram} trains on, and which words it draws as negatives (Mikolov et al.,
 * NIPS 2013). Immutable.
 */
final class WordSampling {
  private static final double SUBSAMPLED_FREQUENCY = 1e-3;
  private static final double NOISE_EXPONENT = 0.75;

  private final long[] counts;
  private final double threshold;
  private final float[] keptShares;
  private final double[] noise;
  private final AliasTable noiseTable;

  WordSampling(long[] counts) {
    this.counts = counts;
    // A word of average frequency is never subsampled, however small the vocabulary.
    threshold =
        (double) Arrays.stream(counts).sum() * Math.max(SUBSAMPLED_FREQUENCY, 1.0 / counts.length);
    keptShares = new float[counts.length];
    for (int word = 0; word < counts.length; word++) {
      double ratio = threshold / (double) counts[word];
      keptShares[word] = (float) Math.min(1, Math.sqrt(ratio) + ratio);
    }
    double[] powers =
        Arrays.stream(counts).mapToDouble(n -> Math.pow((double) n, NOISE_EXPONENT)).toArray();
    double sum = Arrays.stream(powers).sum();
    noise = Arrays.stream(powers).map(power -> power / sum).toArray();
    noiseTable = new AliasTable(noise);
  }

  /** Drops some tokens of frequent words, moves the others to the front, and returns how many. */
  public int subsample(int[] words, SplittableRandom random) {
    int length = 0;
    for (int word : words) {
      if (keptShares[word] == 1 || random.nextFloat() < keptShares[word]) {
        words[length++] = word;
      }
    }
    return length;
  }

  /** Returns the expected tokens of a word that {@link #subsample} keeps in an epoch. */
  public double numKept(int word) {
    return keptShares[word] * (double) counts[word];
  }

  /** Returns the probability that a negative is this word. */
  public double noise(int word) {
    return noise[word];
  }

  /**
   * Returns the count of the median token's word. No word has more say than one at which
   * subsampling begins, so padding and stop words do not stand for the others.
   */
  long medianCount() {
    double rest = Arrays.stream(counts).mapToDouble(n -> Math.min(threshold, (double) n)).sum() / 2;
    int word = 0;
    while ((rest -= Math.min(threshold, (double) counts[word])) > 0) {
      word++;
    }
    return counts[word];
  }

  /** Draws a word other than the true output, if there is one. Training skips that negative. */
  int drawNegativeFor(int output, SplittableRandom random) {
    int word;
    do {
      word = noiseTable.draw(random);
    } while (word == output && counts.length > 1);
    return word;
  }
}
