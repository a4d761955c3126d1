package dev.triptych.core.family.words;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.TokenRows;
import dev.triptych.core.training.BatchPart;
import java.util.Arrays;
import java.util.SplittableRandom;

/** The pairs of a {@link BatchPart}, by the groups of their two words. Not thread-safe. */
final class PairBuckets {
  private final SkipGram model;
  private final WordGroups groups;
  private final int[][] buckets;
  private final int[] lengths;

  PairBuckets(SkipGram model, WordGroups groups) {
    this.model = model;
    this.groups = groups;
    this.buckets = new int[groups.count() * groups.count()][2];
    this.lengths = new int[buckets.length];
  }

  /** Replaces the pairs by new ones. */
  void draw(BatchPart sentences, SplittableRandom random) {
    Arrays.fill(lengths, 0);
    sentences.forEach(
        (block, rows, from, to) -> {
          for (int i = from; i < to; i++) {
            addSentence(block, rows[i], random);
          }
        });
  }

  private void addSentence(ExampleBlock block, int row, SplittableRandom random) {
    int[] words = TokenRows.words(block, row);
    int length = model.sampling().subsample(words, random);
    int[] groupOf = new int[length];
    int[] rowOf = new int[length];
    for (int k = 0; k < length; k++) {
      groupOf[k] = groups.groupOf(words[k]);
      rowOf[k] = groups.rowOf(words[k]);
    }
    for (int center = 0; center < length; center++) {
      int reach = Math.min(length, 1 + random.nextInt(model.window()));
      int last = Math.min(length - 1, center + reach);
      for (int other = Math.max(0, center - reach); other <= last; other++) {
        if (other != center) {
          add(index(groupOf[other], groupOf[center]), rowOf[other], rowOf[center]);
        }
      }
    }
  }

  private void add(int bucket, int input, int output) {
    int at = lengths[bucket];
    if (at == buckets[bucket].length) {
      buckets[bucket] = Arrays.copyOf(buckets[bucket], Math.multiplyExact(2, at));
    }
    buckets[bucket][at] = input;
    buckets[bucket][at + 1] = groups.firstOutput() + output;
    lengths[bucket] = at + 2;
  }

  private int index(int inputGroup, int outputGroup) {
    return inputGroup * groups.count() + outputGroup;
  }

  /** Returns input and output rows in turn, up to {@link #length}. */
  int[] rows(int inputGroup, int outputGroup) {
    return buckets[index(inputGroup, outputGroup)];
  }

  int length(int inputGroup, int outputGroup) {
    return lengths[index(inputGroup, outputGroup)];
  }

  /**
   * Deals the words, which are sorted by frequency, to groups of about equal work. The vectors of a
   * group are consecutive rows, so that cores share no cache line; all inputs precede all outputs.
   */
  record WordGroups(int numWords, int count) {
    int groupOf(int word) {
      return word % count;
    }

    /** Returns the row of a word's input vector. */
    int rowOf(int word) {
      return firstRow(groupOf(word)) + word / count;
    }

    int firstRow(int group) {
      return group * ((numWords - 1) / count + 1);
    }

    int firstOutput() {
      return firstRow(count);
    }
  }
}
