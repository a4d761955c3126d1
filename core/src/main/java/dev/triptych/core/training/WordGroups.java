package dev.triptych.core.training;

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
