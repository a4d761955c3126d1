package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.PoissonLoss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.testing.DatasetMirror;
import dev.triptych.testing.Mushrooms;
import java.io.IOException;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.LifecycleContext;
import net.jqwik.api.lifecycle.SkipExecutionHook;

/** However stationary data is cut into batches, a learner ends near a fit of all rows. */
class BatchOrderPropertyTest {
  private static final Model LOGISTIC = new LinearModel(new LogisticLoss(), 1, true);

  /** jqwik counts a failed assumption as a rejected sample, and fails if all are rejected. */
  static final class NeedsMirror implements SkipExecutionHook {
    @Override
    public SkipResult shouldBeSkipped(LifecycleContext context) {
      return DatasetMirror.folder().isPresent()
          ? SkipResult.doNotSkip()
          : SkipResult.skip("no mirror of the public data sets");
    }
  }

  private static ExampleBlock mushrooms() {
    ExampleBlock rows = Mushrooms.blocks(1).get(0);
    return rows.withLabels(
        IntStream.range(0, rows.numRows()).mapToDouble(r -> Math.max(0, rows.label(r))).toArray());
  }

  private static LocalLearner learn(RandomBatches data, Model kind, double l2, Integer limit) {
    LocalLearner learner = new LocalLearner(kind, l2, limit);
    data.batches().forEach(learner::update);
    return learner;
  }

  private static double excess(LocalLearner learner, RandomBatches data, Model kind, double l2) {
    double full = new LocalLearner(kind, l2, 0).update(data.training()).loss(data.test());
    return learner.loss(data.test()) / full - 1;
  }

  private static void assertNearFullFit(
      ExampleBlock rows, int seed, Model kind, double l2, Integer limit) {
    RandomBatches data = RandomBatches.of(rows, seed);
    assertThat(excess(learn(data, kind, l2, limit), data, kind, l2)).isLessThan(0.03);
  }

  @Property(tries = 4, seed = "1")
  @Tag("slow")
  void aNarrowModelThatKeepsHalfOfItsRows(@ForAll @IntRange(max = 3) int seed) {
    assertNearFullFit(mushrooms(), seed, LOGISTIC, 0.01, 3250);
  }

  @Property(tries = 4, seed = "2")
  @Tag("slow")
  void aWideModelThatKeepsHalfOfItsRows(@ForAll @IntRange(min = 4, max = 7) int seed) {
    assertNearFullFit(RandomBatches.withPairs(mushrooms()), seed, LOGISTIC, 0.01, 3250);
  }

  @Property(tries = 12, seed = "3")
  @Tag("slow")
  @AddLifecycleHook(NeedsMirror.class)
  void censusDataWithTheDefaults(@ForAll int seed, @ForAll boolean isWide) throws IOException {
    ExampleBlock rows = RandomBatches.mirrored("a9a");
    assertNearFullFit(isWide ? RandomBatches.withPairs(rows) : rows, seed, LOGISTIC, 0, null);
  }

  @Property(tries = 8, seed = "4")
  @Tag("slow")
  @AddLifecycleHook(NeedsMirror.class)
  void wideLeastSquaresWithTheDefaults(@ForAll int seed) throws IOException {
    assertNearFullFit(
        RandomBatches.movieLens(200), seed, new LinearModel(new SquaredLoss(), 1, true), 0, null);
  }

  @Property(tries = 12, seed = "5")
  @Tag("slow")
  @AddLifecycleHook(NeedsMirror.class)
  void poissonCountsWithAThirdOfTheRowsKept(@ForAll int seed, @ForAll boolean isWide)
      throws IOException {
    ExampleBlock rows = RandomBatches.mirrored("abalone");
    Model kind = new LinearModel(new PoissonLoss(), 1, true);
    assertNearFullFit(
        rows.withLayout(isWide ? 300 : rows.numFeatures(), false), seed, kind, 0, 1100);
  }

  @Property(tries = 4, seed = "6")
  @Tag("extended")
  @AddLifecycleHook(NeedsMirror.class)
  void aFactorizationMachineIsNearOrWarns(@ForAll int seed) throws IOException {
    RandomBatches data = RandomBatches.of(RandomBatches.mirrored("a9a"), seed);
    Model kind = new FactorizationMachine(new LogisticLoss(), 1, 4, 0.01);
    LocalLearner learner = learn(data, kind, 0, null);

    assertThat(excess(learner, data, kind, 0)).isLessThan(learner.warnings.isEmpty() ? 0.03 : 0.2);
  }

  /** Clicks on Zipf-distributed categories, most of which a sample misses. */
  private static ExampleBlock rareFeatures(int numRows) {
    Random random = new Random(1);
    double[] effects = random.doubles(60_000, -0.8, 0.8).toArray();
    BlockBuilder rows = new BlockBuilder(effects.length);
    for (int r = 0; r < numRows; r++) {
      int[] columns =
          IntStream.range(0, 6)
              .map(k -> 10_000 * k + (int) Math.pow(9999, random.nextDouble()))
              .toArray();
      double score = IntStream.of(columns).mapToDouble(j -> effects[j]).sum() - 1;
      double label = random.nextDouble() < 1 / (1 + Math.exp(-score)) ? 1 : 0;
      rows.addSparse(label, columns, new double[] {1, 1, 1, 1, 1, 1}, 6);
    }
    return rows.build();
  }

  @Property(tries = 4, seed = "7")
  @Tag("slow")
  void rareFeaturesWithATenthOfTheRowsKept(@ForAll @IntRange(max = 3) int seed) {
    RandomBatches data = RandomBatches.of(rareFeatures(20_000), seed);
    LocalLearner learner = learn(data, LOGISTIC, 3e-4, 1600);

    assertThat(excess(learner, data, LOGISTIC, 3e-4)).isLessThan(0.03);
    assertThat(learner.kept.size()).isBetween(1500, 1600);
    assertThat(learner.warnings).isNotEmpty().allMatch(line -> line.contains("raise keptRows"));
  }

  @Example
  void whileAllRowsAreKeptTheResultIsAFitOfAllRowsWithoutAWarning() {
    RandomBatches data = RandomBatches.of(rareFeatures(3000), 3);
    LocalLearner learner = learn(data, LOGISTIC, 1e-3, null);

    assertThat(1 + excess(learner, data, LOGISTIC, 1e-3)).isCloseTo(1, withinPercentage(0.1));
    assertThat(learner.warnings).isEmpty();
  }

  @Example
  void withoutKeptRowsOnlyBatchesThatAreNotRepresentativeCauseAWarning() {
    RandomBatches data = RandomBatches.of(rareFeatures(3000), 3);

    assertThat(learn(data, LOGISTIC, 0, 0).warnings).isNotEmpty();
    assertThat(
            new LocalLearner(LOGISTIC, 0, 0).update(data.training()).update(data.test()).warnings)
        .isEmpty();
  }
}
