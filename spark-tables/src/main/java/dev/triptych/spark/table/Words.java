package dev.triptych.spark.table;

import java.util.List;

/**
 * How a column of free text becomes features.
 *
 * @param idf by feature, its inverse document frequency plus 1; 0 if no training row has it, so
 *     that unknown words have no effect
 * @param length the Euclidean norm of each row's features
 */
public record Words(List<Double> idf, double length) {
  /** Of a column that holds no free text. */
  public static final Words NONE = new Words(List.of(), 0);

  public Words {
    idf = List.copyOf(idf);
  }
}
