package dev.triptych.core.family.ratings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.RatingRows;
import dev.triptych.core.model.WeightDecay;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ItemEquationsTest {

  private static final int USERS = 400;
  private static final int ITEMS = 60;
  private static final int RANK = 9;

  static List<RatingLoss> losses() {
    return List.of(
        RatingLoss.ofMllib(false, 1, 0.1),
        RatingLoss.ofMllib(true, 3, 0.1),
        RatingLoss.ofMllib(true, 3, 0),
        RatingLoss.withBiases(1, 2, 0.1).withPenalty(new WeightDecay(0.2, 0.05), 5));
  }

  @ParameterizedTest
  @MethodSource("losses")
  void messagesOfGroupsGiveTheItemsThatAllUsersTogetherGive(RatingLoss loss) {
    SplittableRandom random = new SplittableRandom(1);
    int width = loss.width(RANK);
    float[] users = new float[USERS * width];
    for (int j = 0; j < users.length; j++) {
      users[j] = (float) random.nextGaussian();
    }
    // The first items have hundreds of ratings, others a few, and the last has none.
    List<int[]> ratings =
        IntStream.range(0, 2000)
            .mapToObj(
                k ->
                    new int[] {
                      random.nextInt(USERS),
                      (int) Math.pow(ITEMS, random.nextDouble()) - 1,
                      Float.floatToIntBits(random.nextInt(-1, 5))
                    })
            .toList();
    RatingSolver whole =
        new RatingSolver(
            loss, RANK, IntStream.range(0, users.length).mapToDouble(j -> users[j]).toArray());
    float[] expected =
        whole.solveAll(
            RatingRows.of(
                0, ITEMS, USERS, ratings.stream().map(r -> new int[] {r[1], r[0], r[2]}).toList()));
    List<ItemEquations.Group> groups =
        IntStream.of(0, 200)
            .mapToObj(
                first ->
                    new ItemEquations(loss, RANK)
                    .new Group(
                        List.of(block(ratings, first), block(ratings, first + 100)),
                        Arrays.copyOfRange(users, first * width, (first + 200) * width)))
            .toList();

    double penalty = 0;
    for (int from : new int[] {0, 30}) {
      ItemEquations equations = new ItemEquations(loss, RANK);
      float[] items =
          equations.solve(
              groups.stream().map(group -> group.message(from, from + 30)).toList(),
              from,
              from + 30);
      penalty += equations.penalty();
      assertThat(items)
          .containsExactly(
              Arrays.copyOfRange(expected, from * width, (from + 30) * width), within(1e-6f));
    }

    assertThat(penalty).isCloseTo(whole.sums()[RatingSolver.PENALTY], within(1e-7 * penalty));

    int matrices = loss.isImplicit() ? Double.BYTES : 0;
    matrices += loss.factorPenalty() > 0 ? Float.BYTES : Double.BYTES;
    assertThat(groups.get(0).message(0, 1))
        .as("equations instead of 170 ratings, in float32 only under a penalty")
        .hasSize(3 * Integer.BYTES + matrices * width * (width + 3) / 2);
  }

  private static ExampleBlock block(List<int[]> ratings, int first) {
    return RatingRows.of(
        first, 100, ITEMS, ratings.stream().filter(r -> r[0] / 100 == first / 100).toList());
  }
}
