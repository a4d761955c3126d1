package dev.triptych.core.family.words;

import java.util.Arrays;
import java.util.SplittableRandom;

/** Draws from a discrete distribution in constant time (Walker 1977; Vose 1991). Immutable. */
final class AliasTable {
  // Of each index, the probability of keeping it, and what is drawn otherwise.
  private final float[] thresholds;
  private final int[] aliases;

  /** Takes nonnegative weights with a positive sum. */
  public AliasTable(double[] weights) {
    int length = weights.length;
    double mean = Arrays.stream(weights).sum() / length;
    double[] left = Arrays.stream(weights).map(weight -> weight / mean).toArray();
    thresholds = new float[length];
    aliases = new int[length];
    Arrays.setAll(aliases, k -> k);
    // Two stacks: light indices at the front, and heavy ones at the back.
    int[] open = new int[length];
    int numLight = 0;
    int firstHeavy = length;
    for (int k = 0; k < length; k++) {
      open[left[k] < 1 ? numLight++ : --firstHeavy] = k;
    }
    while (numLight > 0 && firstHeavy < length) {
      int light = open[--numLight];
      int heavy = open[firstHeavy];
      thresholds[light] = (float) left[light];
      aliases[light] = heavy;
      left[heavy] -= 1 - left[light];
      if (left[heavy] < 1) {
        open[numLight++] = open[firstHeavy++];
      }
    }
  }

  /** Returns an index with a probability that is proportional to its weight. */
  public int draw(SplittableRandom random) {
    long bits = random.nextLong();
    int index = (int) (((bits >>> 32) * aliases.length) >>> 32);
    return (bits & 0xFFFFFF) * 0x1p-24f < thresholds[index] ? index : aliases[index];
  }
}
