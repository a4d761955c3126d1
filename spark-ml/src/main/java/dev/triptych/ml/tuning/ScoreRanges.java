package dev.triptych.ml.tuning;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IterableUtils;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import scala.Tuple2;

/**
 * Sorts the scores of several models with one shuffle. Ranges of about equal size are numbered
 * model by model, from the highest scores to the lowest.
 */
final class ScoreRanges implements Serializable {
  private static final long serialVersionUID = 1L;
  private static final int SAMPLES_PER_RANGE = 64;

  /** By model, the first key of every range but the first. */
  private final long[][] bounds;

  private final int[] firstRanges;

  private ScoreRanges(long[][] bounds) {
    this.bounds = bounds;
    this.firstRanges = new int[bounds.length + 1];
    for (int model = 0; model < bounds.length; model++) {
      firstRanges[model + 1] = firstRanges[model] + bounds[model].length + 1;
    }
  }

  /**
   * Returns the nonempty ranges with their numbers. Runs a Spark job, so the parts should be
   * cached.
   *
   * @param rangeSize the expected number of scores that a task merges at a time
   */
  static JavaPairRDD<Integer, ScoreCounts> sort(
      JavaRDD<ScoreCounts> parts, int numModels, int rangeSize) {
    int stride = Math.max(1, rangeSize / SAMPLES_PER_RANGE);
    List<Tuple2<Integer, long[]>> samples =
        parts
            .map(part -> new Tuple2<>(part.modelIndex, sample(part.keys, stride)))
            .filter(sample -> sample._2().length > 0)
            .collect();
    ScoreRanges ranges =
        new ScoreRanges(
            IntStream.range(0, numModels).mapToObj(k -> bounds(samples, k)).toArray(long[][]::new));
    int numRanges = ranges.firstRanges[numModels];
    int numSamples = samples.stream().mapToInt(sample -> sample._2().length).sum();
    int numTasks = Math.max(parts.context().defaultParallelism(), numSamples / SAMPLES_PER_RANGE);
    return parts
        .flatMapToPair(ranges::split)
        .groupByKey(Math.min(numRanges, numTasks))
        .mapValues(slices -> ScoreCounts.merge(IterableUtils.toList(slices)));
  }

  /** The start varies, or all parts would contribute the same quantiles. */
  private static long[] sample(long[] keys, int stride) {
    int start = new SplittableRandom(keys[keys.length / 2]).nextInt(stride);
    return IntStream.iterate(start, k -> k < keys.length, k -> k + stride)
        .mapToLong(k -> keys[k])
        .toArray();
  }

  private static long[] bounds(List<Tuple2<Integer, long[]>> samples, int model) {
    long[] keys =
        samples.stream()
            .filter(sample -> sample._1() == model)
            .flatMapToLong(sample -> Arrays.stream(sample._2()))
            .sorted()
            .toArray();
    return IntStream.iterate(SAMPLES_PER_RANGE, k -> k < keys.length, k -> k + SAMPLES_PER_RANGE)
        .mapToLong(k -> keys[k])
        .toArray();
  }

  private Iterator<Tuple2<Integer, ScoreCounts>> split(ScoreCounts part) {
    long[] starts = bounds[part.modelIndex];
    List<Tuple2<Integer, ScoreCounts>> slices = new ArrayList<>();
    for (int range = 0, from = 0; from < part.keys.length; range++) {
      int to = range < starts.length ? part.countBelow(starts[range]) : part.keys.length;
      if (to > from) {
        slices.add(new Tuple2<>(firstRanges[part.modelIndex] + range, part.slice(from, to)));
      }
      from = to;
    }
    return slices.iterator();
  }
}
