package dev.triptych.sync;

import dev.triptych.core.kernel.Kernels;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.apache.spark.util.random.XORShiftRandom;
import org.jspecify.annotations.Nullable;

/**
 * Draws the initial factors that MLlib's ALS draws for one side, so that the same seed gives the
 * same model. Internal; public for the estimator.
 *
 * @param ids of the users or items, by their numbers
 * @param numBlocks MLlib's; each has its own random sequence
 * @param known null, or overwrites the weights of the IDs that an initial model has
 */
@SuppressWarnings("ArrayRecordComponent")
public record InitialFactors(
    int[] ids, int numBlocks, long seed, @Nullable UnaryOperator<float[]> known) {

  public InitialFactors(int[] ids, int numBlocks, long seed) {
    this(ids, numBlocks, seed, null);
  }

  public static InitialFactors ofUsers(int[] ids, int numBlocks, long seed) {
    return new InitialFactors(ids, numBlocks, new XORShiftRandom(seed).nextLong());
  }

  public static InitialFactors ofItems(int[] ids, int numBlocks, long seed) {
    Random seeds = new XORShiftRandom(seed);
    seeds.nextLong();
    return new InitialFactors(ids, numBlocks, seeds.nextLong());
  }

  /** Returns the same draws for the IDs that an initial model lacks. */
  public InitialFactors with(UnaryOperator<float[]> initial) {
    return new InitialFactors(ids, numBlocks, seed, initial);
  }

  /** Returns a random direction of this length for each ID that is not known. */
  float[] draw(int width, double length) {
    long[] order = new long[ids.length];
    Arrays.setAll(order, number -> ((long) ids[number] << 32) | number);
    Arrays.sort(order);
    Map<Integer, Random> byBlock = new HashMap<>();
    float[] factors = new float[Math.multiplyExact(ids.length, width)];
    double[] direction = new double[width];
    for (long entry : order) {
      int number = (int) entry;
      Random random =
          byBlock.computeIfAbsent(
              Math.floorMod(ids[number], numBlocks),
              block ->
                  new XORShiftRandom(scala.util.hashing.package$.MODULE$.byteswap64(seed ^ block)));
      Arrays.setAll(direction, f -> random.nextGaussian());
      double scale = length / Math.sqrt(Kernels.dot(direction, 0, direction, 0, width));
      for (int f = 0; f < width; f++) {
        factors[number * width + f] = (float) (scale * direction[f]);
      }
    }
    return known == null ? factors : known.apply(factors);
  }
}
