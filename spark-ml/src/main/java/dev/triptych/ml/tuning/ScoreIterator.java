package dev.triptych.ml.tuning;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.sql.catalyst.InternalRow;

/** Scores the rows of a partition with several models, one block of rows at a time. */
final class ScoreIterator implements Iterator<Scores> {
  private static final int SCORES_PER_BLOCK = 1 << 18;

  private final Iterator<InternalRow> rows;
  private final Scoring.Columns columns;
  private final List<Scorer> scorers;
  private final Queue<Scores> block = new ArrayDeque<>();

  /** The rows have the layout of {@link Scoring.Columns#select}. */
  ScoreIterator(Iterator<InternalRow> rows, Scoring.Columns columns, List<Scorer> scorers) {
    this.rows = rows;
    this.columns = columns;
    this.scorers = scorers;
  }

  @Override
  public boolean hasNext() {
    return !block.isEmpty() || rows.hasNext();
  }

  @Override
  public Scores next() {
    if (block.isEmpty() && rows.hasNext()) {
      scoreBlock();
    }
    return block.remove();
  }

  private void scoreBlock() {
    int capacity = Math.max(1, SCORES_PER_BLOCK / scorers.size());
    double[] labels = new double[capacity];
    double[] weights = new double[capacity];
    double[][] values = new double[scorers.size()][capacity];
    int numRows = 0;
    for (; numRows < capacity && rows.hasNext(); numRows++) {
      InternalRow row = rows.next();
      Vector input = columns.input(row);
      labels[numRows] = columns.label(row);
      weights[numRows] = columns.weight(row);
      for (int k = 0; k < values.length; k++) {
        values[k][numRows] = scorers.get(k).score(input, labels[numRows]);
      }
    }
    labels = Arrays.copyOf(labels, numRows);
    weights = Arrays.copyOf(weights, numRows);
    for (int k = 0; k < values.length; k++) {
      double[] scores = Arrays.copyOf(values[k], numRows);
      block.add(
          new Scores(
              k,
              scores,
              labels,
              scorers.get(k).dropsNaN() ? withoutNaN(weights, scores) : weights));
    }
  }

  private static double[] withoutNaN(double[] weights, double[] scores) {
    double[] kept = new double[weights.length];
    Arrays.setAll(kept, row -> Double.isNaN(scores[row]) ? 0 : weights[row]);
    return kept;
  }
}
