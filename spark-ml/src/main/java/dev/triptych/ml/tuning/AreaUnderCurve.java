package dev.triptych.ml.tuning;

import java.io.Serializable;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalDouble;
import java.util.TreeMap;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * The metrics of {@code BinaryClassificationEvaluator}. The driver receives a few numbers per range
 * of scores. With bins, the curve has the points that MLlib takes from a single partition.
 *
 * @param isRoc true for the ROC curve, false for the precision-recall curve
 * @param numBins the approximate number of points, or 0 for one per distinct score
 * @param rangeSize see {@link ScoreRanges#sort}
 */
record AreaUnderCurve(boolean isRoc, int numBins, int rangeSize) implements Metric, Serializable {
  private static final int RANGE_SIZE = 1 << 19;

  /** Returns null for an unknown metric. */
  static @Nullable AreaUnderCurve of(String name, int numBins) {
    boolean isRoc = name.equals("areaUnderROC");
    return isRoc || name.equals("areaUnderPR")
        ? new AreaUnderCurve(isRoc, numBins, RANGE_SIZE)
        : null;
  }

  @Override
  public List<OptionalDouble> compute(JavaRDD<Scores> scores, int numModels) {
    JavaRDD<ScoreCounts> parts = scores.map(ScoreCounts::of).setName("validation scores");
    parts.persist(StorageLevel.MEMORY_AND_DISK());
    try {
      // MLlib also ends a bin with every partition.
      int numPoints = numBins == 0 ? 0 : Math.max(numBins, scores.getNumPartitions());
      return areas(ScoreRanges.sort(parts, numModels, rangeSize), numModels, numPoints);
    } finally {
      if (!parts.context().isStopped()) {
        parts.unpersist(false);
      }
    }
  }

  private List<OptionalDouble> areas(
      JavaPairRDD<Integer, ScoreCounts> ranges, int numModels, int numPoints) {
    Totals[] totals = new Totals[numModels];
    Arrays.setAll(totals, model -> new Totals(model, 0, 0, 0));
    Map<Integer, Totals> preceding = new HashMap<>();
    new TreeMap<>(ranges.mapValues(Totals::of).collectAsMap())
        .forEach(
            (range, sums) -> {
              preceding.put(range, totals[sums.modelIndex]);
              totals[sums.modelIndex] = totals[sums.modelIndex].plus(sums);
            });
    Map<Integer, Curve> pieces =
        ranges
            .mapToPair(
                range -> {
                  Totals before = Objects.requireNonNull(preceding.get(range._1()));
                  return new Tuple2<>(
                      range._1(), curve(range._2(), before, totals[before.modelIndex], numPoints));
                })
            .collectAsMap();
    Curve[] curves = new Curve[numModels];
    Arrays.setAll(curves, model -> new Curve());
    new TreeMap<>(pieces)
        .forEach(
            (range, piece) ->
                curves[Objects.requireNonNull(preceding.get(range)).modelIndex].append(piece));
    return Arrays.stream(totals).map(all -> area(curves[all.modelIndex], all)).toList();
  }

  /** Returns the piece of the curve that lies in a range. */
  private Curve curve(ScoreCounts range, Totals before, Totals all, int numPoints) {
    long binSize = numPoints == 0 ? 1 : Math.max(1, all.numScores / numPoints);
    Curve curve = new Curve();
    double positives = before.positives;
    double negatives = before.negatives;
    for (int k = 0; k < range.keys.length; k++) {
      positives += range.positives[k];
      negatives += range.negatives[k];
      if (positives + negatives == 0) {
        continue; // Rows without weight have no precision.
      }
      long rank = before.numScores + k + 1;
      if (range.keys[k] == ScoreCounts.NAN_KEY) {
        curve.area = Double.NaN;
      }
      if (rank % binSize == 0 || rank == all.numScores) {
        double recall = positives / all.positives;
        if (isRoc) {
          curve.lineTo(negatives / all.negatives, recall);
        } else {
          curve.lineTo(recall, positives / (positives + negatives));
        }
      }
    }
    return curve;
  }

  /** Adds MLlib's end points. */
  private OptionalDouble area(Curve inner, Totals all) {
    if (all.positives == 0 || (isRoc && all.negatives == 0)) {
      return OptionalDouble.empty();
    }
    Curve curve = new Curve();
    curve.lineTo(0, isRoc ? 0 : inner.firstY);
    curve.append(inner);
    if (isRoc) {
      curve.lineTo(1, 1);
    }
    return OptionalDouble.of(curve.area);
  }

  /** The number of distinct scores and the weight of each class, in some ranges of a model. */
  private static final class Totals implements Serializable {
    private static final long serialVersionUID = 1L;

    final int modelIndex;
    final long numScores;
    final double positives;
    final double negatives;

    Totals(int modelIndex, long numScores, double positives, double negatives) {
      this.modelIndex = modelIndex;
      this.numScores = numScores;
      this.positives = positives;
      this.negatives = negatives;
    }

    static Totals of(ScoreCounts range) {
      return new Totals(
          range.modelIndex,
          range.keys.length,
          Arrays.stream(range.positives).sum(),
          Arrays.stream(range.negatives).sum());
    }

    Totals plus(Totals other) {
      return new Totals(
          modelIndex,
          numScores + other.numScores,
          positives + other.positives,
          negatives + other.negatives);
    }
  }

  /** The ends of a polyline, and the area under it. */
  private static final class Curve implements Serializable {
    private static final long serialVersionUID = 1L;

    boolean isEmpty = true;
    double firstX;
    double firstY;
    double lastX;
    double lastY;
    double area;

    void lineTo(double x, double y) {
      if (isEmpty) {
        firstX = x;
        firstY = y;
      } else {
        area += (x - lastX) * (y + lastY) / 2;
      }
      isEmpty = false;
      lastX = x;
      lastY = y;
    }

    void append(Curve next) {
      if (!next.isEmpty) {
        lineTo(next.firstX, next.firstY);
        lastX = next.lastX;
        lastY = next.lastY;
      }
      area += next.area;
    }
  }
}
