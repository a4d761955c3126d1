package dev.triptych.core.family.ratings;

import dev.ludovic.netlib.blas.BLAS;
import dev.triptych.core.kernel.Fma;
import java.io.Serializable;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Finds the items whose factors have the largest dot products with a user's. The result is exact:
 * items are scored in tiles of decreasing norm, until the Cauchy-Schwarz inequality rules out the
 * rest (Teflioudi, Gemulla, Mykytiuk 2015). Thread-safe, and not a record, for Kryo.
 */
public final class TopItems implements Serializable {
  /** The length of the lists that ranking metrics refer to. */
  public static final int USUAL_LENGTH = 10;

  /** Users that share each tile while it is in the cache. */
  public static final int BATCH = 256;

  private static final long serialVersionUID = 1L;
  private static final BLAS NETLIB = Fma.blas();

  private static final int TILE = 512;

  /** Covers the rounding error of a score. */
  private static final double MARGIN = 1.001;

  private final int[] ids;
  private final int rank;

  /** Each is a column-major matrix of {@link #TILE} items by {@code rank} factors. */
  private final float[][] tiles;

  private final double[] largestNorms;

  /** Takes the IDs of the items and the factors of each. */
  public TopItems(int[] itemIds, float[][] factors) {
    double[] norms = Arrays.stream(factors).mapToDouble(TopItems::norm).toArray();
    int[] order =
        IntStream.range(0, norms.length)
            .boxed()
            .sorted(Comparator.comparingDouble(i -> -norms[i]))
            .mapToInt(i -> i)
            .toArray();
    ids = Arrays.stream(order).map(i -> itemIds[i]).toArray();
    rank = factors.length == 0 ? 0 : factors[0].length;

    tiles = new float[(ids.length + TILE - 1) / TILE][TILE * rank];
    largestNorms =
        IntStream.range(0, tiles.length).mapToDouble(t -> norms[order[t * TILE]]).toArray();
    for (int i = 0; i < ids.length; i++) {
      for (int f = 0; f < rank; f++) {
        tiles[i / TILE][f * TILE + i % TILE] = factors[order[i]][f];
      }
    }
  }

  /** Returns an empty list for a user, who is not offered the items in {@code seen}. */
  public Ranking ranking(float[] user, int[] seen, int length) {
    return new Ranking(user, seen, Math.min(length, ids.length));
  }

  /** Fills the lists of up to about {@link #BATCH} users. */
  public void fill(List<Ranking> users) {
    float[] scores = new float[TILE];
    for (int t = 0; t < tiles.length; t++) {
      int first = t * TILE;
      int size = Math.min(TILE, ids.length - first);
      for (Ranking user : users) {
        if (user.bound * largestNorms[t] >= user.threshold) {
          NETLIB.sgemv("N", TILE, rank, 1, tiles[t], TILE, user.factors, 1, 0, scores, 1);
          user.offer(scores, size, ids, first);
        }
      }
    }
  }

  private static double norm(float[] factors) {
    double squares = 0;
    for (float factor : factors) {
      squares += (double) factor * factor;
    }
    return Math.sqrt(squares);
  }

  /** One user's best items, by decreasing score and then by increasing ID. */
  public static final class Ranking {
    private final float[] factors;
    private final double bound;
    private final int[] seen;
    private final int[] items;
    private final float[] scores;
    private float threshold = Float.NEGATIVE_INFINITY;
    private int size;

    private Ranking(float[] factors, int[] seen, int length) {
      this.factors = factors;
      this.bound = MARGIN * norm(factors);
      this.seen = seen.clone();
      Arrays.sort(this.seen);
      // The last place is scratch space.
      items = new int[length + 1];
      scores = new float[length + 1];
    }

    private void offer(float[] candidates, int count, int[] ids, int first) {
      for (int i = 0; i < count; i++) {
        if (candidates[i] >= threshold && Arrays.binarySearch(seen, ids[first + i]) < 0) {
          insert(ids[first + i], candidates[i]);
        }
      }
    }

    private void insert(int item, float score) {
      int at = size;
      for (;
          at > 0 && (scores[at - 1] < score || (scores[at - 1] == score && items[at - 1] > item));
          at--) {
        items[at] = items[at - 1];
        scores[at] = scores[at - 1];
      }
      items[at] = item;
      scores[at] = score;
      size = Math.min(size + 1, items.length - 1);
      threshold = size == items.length - 1 ? scores[size - 1] : threshold;
    }

    public int[] items() {
      return Arrays.copyOf(items, size);
    }

    public float[] scores() {
      return Arrays.copyOf(scores, size);
    }
  }
}
