package dev.triptych.core.family.ratings;

import dev.triptych.core.data.ExampleBlock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Judges item factors by where they rank the held-out items of each user. */
public final class HeldOutRanking {
  private HeldOutRanking() {}

  /**
   * Returns the NDCG, as MLlib defines it, of the users in a block of {@link
   * dev.triptych.core.data.RatingRows#withContext} who have items on both sides.
   */
  public static double[] ndcg(ItemFactors model, ExampleBlock block, double[] given) {
    double[] weights = model.projected(given);
    float[][] items = new float[model.numFeatures()][];
    Arrays.setAll(items, i -> floats(weights, i * model.rank(), model.rank()));
    TopItems top = new TopItems(IntStream.range(0, items.length).toArray(), items);
    RatingSolver solver = new RatingSolver(model.loss(), model.rank(), weights);
    List<TopItems.Ranking> lists = new ArrayList<>();
    List<Set<Integer>> relevant = new ArrayList<>();
    for (int row = 0; row < block.numRows(); ) {
      int context = row;
      Set<Integer> heldOut = new HashSet<>();
      for (row++; row < block.numRows() && block.weight(row) > 0; row++) {
        if (block.label(row) > 0) {
          heldOut.add(block.columnAt(row, 0));
        }
      }
      int[] seen =
          IntStream.range(0, block.rowLength(context))
              .map(k -> block.columnAt(context, k))
              .toArray();
      if (seen.length > 0 && !heldOut.isEmpty()) {
        float[] user = floats(solver.solve(block, context), 0, model.rank());
        lists.add(top.ranking(user, seen, TopItems.USUAL_LENGTH));
        relevant.add(heldOut);
      }
    }
    top.fill(lists);
    return IntStream.range(0, lists.size())
        .mapToDouble(u -> ndcg(lists.get(u).items(), relevant.get(u)))
        .toArray();
  }

  private static double ndcg(int[] list, Set<Integer> relevant) {
    double gain = 0;
    double ideal = 0;
    for (int k = 0; k < TopItems.USUAL_LENGTH; k++) {
      gain += k < list.length && relevant.contains(list[k]) ? 1 / Math.log(k + 2) : 0;
      ideal += k < relevant.size() ? 1 / Math.log(k + 2) : 0;
    }
    return gain / ideal;
  }

  private static float[] floats(double[] values, int from, int length) {
    float[] floats = new float[length];
    for (int f = 0; f < length; f++) {
      floats[f] = (float) values[from + f];
    }
    return floats;
  }
}
