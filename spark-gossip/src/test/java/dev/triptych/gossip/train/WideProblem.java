package dev.triptych.gossip.train;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AveragedAdaGrad;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.TrainingData;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.spark.api.java.JavaSparkContext;
import org.jspecify.annotations.Nullable;

/** Full-batch training of a wide model on two rows per node, from incompressible weights. */
record WideProblem(int numNodes, int numFeatures, int rounds) {
  /** Its states just exceed the driver's limit. */
  static final WideProblem FOUR_NODES = new WideProblem(4, 66_000, 4);

  GossipSettings settings(String algorithm, @Nullable Double target) {
    RunSettings run =
        GossipProblems.settings(numNodes, rounds, 0, 0.1, AveragedAdaGrad.of(1), target);
    return GossipProblems.on(run.with(new Budget(rounds, target, null, 4)), "ring", algorithm);
  }

  GossipSettings inOneSegment() {
    return settings("gradient-tracking", null);
  }

  GossipSettings savingHalfway(String directory) {
    return inOneSegment().withDurability(new Checkpoints(directory, null, rounds / 2.0), null);
  }

  GossipSettings resuming(String directory) {
    return inOneSegment().withDurability(null, directory);
  }

  Objective objective() {
    double[] start = new Random(GossipProblems.SEED).doubles(numFeatures + 1, -1, 1).toArray();
    return GossipProblems.logistic(numFeatures).startingFrom(start);
  }

  TrainingRun train(JavaSparkContext spark, GossipSettings settings) {
    return train(spark, settings, () -> {});
  }

  TrainingRun train(JavaSparkContext spark, GossipSettings settings, Runnable afterFirstSegment) {
    List<ExampleBlock> blocks = new ArrayList<>();
    for (int node = 0; node < numNodes; node++) {
      blocks.add(
          ExampleBlock.sparse(
              numFeatures,
              new double[] {-1, 1},
              new int[] {0, 1, 2},
              new int[] {node, numFeatures - 1},
              new double[] {1, 2}));
    }
    ProgressListener listener =
        new ProgressListener() {
          private boolean first = true;

          @Override
          public void progressed(double epochsDone, double epochs) {}

          @Override
          public void evaluated(TracePoint latest) {
            if (first) {
              first = false;
              afterFirstSegment.run();
            }
          }
        };
    TrainingData data = DataLoader.fromBlocks(spark, blocks);
    try {
      return new GossipTrainer().train(objective(), data, settings, listener);
    } finally {
      data.blocks().unpersist();
    }
  }
}
