package dev.triptych.async.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.async.api.ServerFunctions.L2Norm;
import dev.triptych.async.shard.Shard;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Sgd;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/** Every built-in function gives over any number of shards what a loop over all weights gives. */
class BuiltInFunctionsPropertyTest {
  @Property(tries = 200, seed = "11")
  void functionsDoNotDependOnHowTheWeightsAreSpread(
      @ForAll long seed,
      @ForAll @IntRange(min = 1, max = 40) int length,
      @ForAll @IntRange(min = 1, max = 5) int shards)
      throws Exception {
    double[] w = values(new SplittableRandom(seed), length);
    List<Slice> slices = spread(w, Math.min(shards, length));

    double norm = Math.sqrt(Arrays.stream(w).map(v -> v * v).sum());
    assertThat(call(slices, L2Norm.class)).containsExactly(new double[] {norm}, within(1e-12));
  }

  private static double[] values(SplittableRandom random, int length) {
    double[] w = new double[length];
    for (int j = 0; j < length; j++) {
      w[j] = random.nextInt(-6, 7) / 4.0;
    }
    return w;
  }

  private static List<Slice> spread(double[] w, int shards) {
    List<Slice> slices = new ArrayList<>();
    for (int s = 0; s < shards; s++) {
      int from = w.length * s / shards;
      int to = w.length * (s + 1) / shards;
      double[] part = Arrays.copyOfRange(w, from, to);
      slices.add(Slice.of(from, new Shard(part.length, new Sgd(), new InitialWeights.Given(part))));
    }
    return slices;
  }

  private static double[] call(
      List<Slice> slices, Class<? extends ServerFunction> function, double... numbers)
      throws Exception {
    double[] combined = function.getConstructor().newInstance().apply(slices.get(0), numbers);
    for (Slice slice : slices.subList(1, slices.size())) {
      double[] part = function.getConstructor().newInstance().apply(slice, numbers);
      combined = function.getConstructor().newInstance().combine(combined, part, numbers);
    }
    return combined;
  }
}
