package dev.triptych.core.family.words;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.TokenRows;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.optimizer.OuterStep;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.Cores;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.MergeRule;
import dev.triptych.core.training.Steps;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SkipGramReplicaTest {
  private static final int NUM_WORDS = 1001;
  private static final int NUM_TOPICS = 13;
  private static final int NUM_ROWS = 4096;
  private static final int LENGTH = 8;
  private static final int ROUNDS_PER_EPOCH = 16;

  private final int[] tokens = tokens();
  private final ExampleBlock sentences =
      TokenRows.of(tokens, IntStream.rangeClosed(0, NUM_ROWS).map(r -> r * LENGTH).toArray());
  private final SkipGram model = new SkipGram(counts(), 12, 5, LENGTH);

  /** Each sentence has the words of one topic, of which those with low numbers are frequent. */
  private static int[] tokens() {
    Random random = new Random(1);
    int[] tokens = new int[NUM_ROWS * LENGTH];
    Arrays.setAll(
        tokens,
        k ->
            k / LENGTH % NUM_TOPICS
                + NUM_TOPICS * (int) (Math.pow(random.nextDouble(), 2) * NUM_WORDS / NUM_TOPICS));
    return tokens;
  }

  private long[] counts() {
    long[] counts = new long[NUM_WORDS];
    Arrays.stream(tokens).forEach(word -> counts[word]++);
    return counts;
  }

  private double[] train(int numReplicas, double gain, int numCores, Cores cores) {
    int share = NUM_ROWS / numReplicas;
    int batchSize = share / ROUNDS_PER_EPOCH / 2;
    Steps steps = new Steps(batchSize, StepSize.constant(0.025), new OuterStep());
    SkipGramReplica replica =
        new SkipGramReplica(
            model,
            new LocalSteps(
                steps, 2, numCores, gain, false, false, 0, MergeRule.MEAN, ModelFamily.REPLICAS),
            (double) batchSize / share,
            cores);
    double[] weights = model.initialWeights(1).toArray(model.numParameters());
    double[] change = new double[weights.length];
    for (int round = 0; round < ROUNDS_PER_EPOCH; round++) {
      double[] start = weights.clone();
      for (int r = 0; r < numReplicas; r++) {
        ExampleBlock own = sentences.pick(IntStream.range(r * share, (r + 1) * share).toArray());
        BatchStream batches = new BatchStream(BlockSource.of(own), batchSize, 1, r);
        replica.train(batches, round, start, new double[0], round, change);
        Kernels.axpy(-1.0 / numReplicas, change, 0, weights, 0, weights.length);
      }
    }
    return weights;
  }

  private double loss(double[] weights) {
    return model.lossSum(sentences, weights) / NUM_ROWS;
  }

  @Test
  void theResultDoesNotDependOnTheOrderOfTheCores() {
    Cores backward =
        (numParts, part) ->
            IntStream.range(0, numParts).forEach(k -> part.accept(numParts - 1 - k));

    assertThat(train(1, 1, 5, backward)).isEqualTo(train(1, 1, 5, Cores.ONE));
  }

  @Test
  void theOnlyReplicaAdvancesByExactlyItsChange() {
    Steps steps = new Steps(512, StepSize.constant(0.025), new OuterStep());
    SkipGramReplica replica =
        new SkipGramReplica(
            model,
            new LocalSteps(steps, 2, 2, 1, false, false, 0, MergeRule.MEAN, ModelFamily.REPLICAS),
            0.125,
            Cores.ONE);
    BatchStream batches = new BatchStream(BlockSource.of(sentences), 512, 1, 0);
    double[] weights = model.initialWeights(1).toArray(model.numParameters());
    double[] expected = new double[weights.length];
    replica.train(batches, 0, weights, new double[0], 0, expected);
    Arrays.setAll(expected, j -> weights[j] - expected[j]);

    replica.advance(batches, 0, weights, new double[0], 0);

    assertThat(weights).isEqualTo(expected);
  }

  @Test
  void severalCoresLearnAsMuchAsOne() {
    double ofOne = loss(train(1, 1, 1, Cores.ONE));

    assertThat(ofOne).isLessThan(0.3); // The best constant has 0.45.
    assertThat(loss(train(1, 1, 8, Cores.ONE))).isLessThan(1.05 * ofOne);
  }

  @Test
  void theMergeKeepsTheProgressThatThePlainMeanLoses() {
    double ofOne = loss(train(1, 1, 1, Cores.ONE));

    assertThat(loss(train(16, 16, 1, Cores.ONE))).isLessThan(1.1 * ofOne);
    assertThat(loss(train(16, 1, 1, Cores.ONE))).isGreaterThan(1.3 * ofOne);
  }
}
