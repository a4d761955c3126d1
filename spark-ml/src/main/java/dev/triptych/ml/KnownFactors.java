package dev.triptych.ml;

import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.model.AlsModels;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.SparkSession;

/** The users and items of {@link InitialRatings}, in the units and the layout of a loss. */
record KnownFactors(RatingLoss loss, Side users, Side items) {

  /** The {@code width} weights of each of some ascending IDs. */
  @SuppressWarnings("ArrayRecordComponent")
  record Side(int[] ids, float[] weights, int width) {

    /**
     * Overwrites the usual start of those IDs that are known, and returns it. A factor that is 0
     * for all of them keeps that start, because it could never grow.
     */
    float[] overwrite(int[] trained, float[] start) {
      int[] used =
          IntStream.range(0, width)
              .filter(
                  f -> IntStream.range(0, ids.length).anyMatch(k -> weights[k * width + f] != 0))
              .toArray();
      for (int number = 0; number < trained.length; number++) {
        int k = Arrays.binarySearch(ids, trained[number]);
        for (int u = 0; k >= 0 && u < used.length; u++) {
          start[number * width + used[u]] = weights[k * width + used[u]];
        }
      }
      return start;
    }

    /** Returns the trained IDs, followed by the known ones that had no rating. */
    AlsModels.Side updated(AlsModels.Side trained) {
      int[] rated = Arrays.stream(trained.ids()).sorted().toArray();
      int[] all =
          IntStream.concat(
                  Arrays.stream(trained.ids()),
                  Arrays.stream(ids).filter(id -> Arrays.binarySearch(rated, id) < 0))
              .toArray();
      float[] merged = overwrite(all, new float[Math.multiplyExact(all.length, width)]);
      System.arraycopy(trained.weights(), 0, merged, 0, trained.weights().length);
      return new AlsModels.Side(all, merged);
    }
  }

  /** Returns the start of a model of these items. */
  double[] start(ItemFactors model, long seed, int[] itemIds) {
    double[] start = model.initialWeights(seed).toArray(model.numParameters());
    float[] known = items.overwrite(itemIds, floats(start, 0, itemIds.length, 0));
    Arrays.setAll(start, j -> known[j]);
    return start;
  }

  /** Returns the start of {@link FactorizationMachine#ofRatings}, whose biases come first. */
  double[] start(FactorizationMachine model, long seed, Ratings ratings) {
    double[] start = model.initialWeights(seed).toArray(model.numParameters());
    float[] p = users.overwrite(ratings.users(), ofUsers(ratings, start));
    float[] q = items.overwrite(ratings.items(), ofItems(ratings, start));
    for (int j = 0; j < start.length; j++) {
      start[shifted(j, 1)] = j < p.length ? p[j] : q[j - p.length];
    }
    return start;
  }

  /** Returns MLlib's model of that machine's weights, and of the known IDs that had no rating. */
  ALSModel updated(String uid, Ratings ratings, double[] weights, SparkSession spark) {
    return AlsModels.of(
        uid,
        loss,
        users.updated(new AlsModels.Side(ratings.users(), ofUsers(ratings, weights))),
        items.updated(new AlsModels.Side(ratings.items(), ofItems(ratings, weights))),
        spark);
  }

  private float[] ofUsers(Ratings ratings, double[] machine) {
    return floats(machine, 0, ratings.users().length, 1);
  }

  private float[] ofItems(Ratings ratings, double[] machine) {
    return floats(machine, ratings.users().length, ratings.items().length, 1);
  }

  private float[] floats(double[] weights, int firstRow, int numRows, int shift) {
    float[] floats = new float[numRows * items.width];
    for (int j = 0; j < floats.length; j++) {
      floats[j] = (float) weights[firstRow * items.width + shifted(j, shift)];
    }
    return floats;
  }

  /** Moves a position cyclically within its row, if that has a bias. */
  private int shifted(int position, int shift) {
    return loss.hasBiases()
        ? position - position % items.width + (position + shift) % items.width
        : position;
  }
}
