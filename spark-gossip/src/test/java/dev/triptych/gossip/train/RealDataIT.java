package dev.triptych.gossip.train;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.training.RunSettings;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.mixing.MixingRules;
import dev.triptych.gossip.mixing.MixingRules.MixingRule;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.topology.Topologies;
import dev.triptych.gossip.topology.Topology;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.DataDistribution;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.DataSource;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.testing.DatasetMirror;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Every algorithm on a9a (λ = 1e-4, 8 nodes, whole gradients, constant step) against its certified
 * optimum; skipped, with the reason, where the mirror is absent.
 */
@Tag("slow")
@Timeout(120)
class RealDataIT {
  private static final int NODES = 8;
  private static final double OPTIMUM = 0.324506924713757;
  private static final Map<DataDistribution, TrainingData> LOADED = new HashMap<>();

  @AfterAll
  static void release() {
    LOADED.values().forEach(data -> data.blocks().unpersist());
    LOADED.clear();
  }

  @ParameterizedTest
  @CsvSource({
    "dpsgd,exponential", "dpsgd,complete",
    "dpsgd-atc,exponential", "dpsgd-atc,complete",
    "ad-psgd,exponential", "ad-psgd,complete",
    "gradient-tracking,exponential", "gradient-tracking,complete",
    "extra,exponential", "extra,complete",
    "d2,exponential", "d2,complete",
    "push-sum,exponential", "push-sum,complete",
    "choco,exponential", "choco,complete",
    "quasi-global-momentum,exponential", "quasi-global-momentum,complete",
  })
  void everyAlgorithmComesWithinOneThousandth(String algorithm, String graph) {
    assertThat(subOptimality(DataDistribution.IID, algorithm, graph, 1000, 1e-3))
        .isBetween(0.0, 1e-3);
  }

  @ParameterizedTest
  @CsvSource({"gradient-tracking,exponential", "extra,complete"})
  void correctedGossipIsNotBiasedByUnlikeLabels(String algorithm, String graph) {
    assertThat(subOptimality(DataDistribution.BY_LABEL, algorithm, graph, 9000, 1e-4))
        .isBetween(-1e-6, 1e-4);
  }

  @Test
  void plainGossipIsBiasedByUnlikeLabelsAtTheSameConstantStep() {
    assertThat(subOptimality(DataDistribution.BY_LABEL, "dpsgd", "exponential", 2500, 1e-4))
        .isGreaterThan(1e-2);
  }

  /** Runs until within {@code enough} of the optimum, or all epochs. */
  private static double subOptimality(
      DataDistribution distribution, String algorithm, String graph, int epochs, double enough) {
    TrainingData data = load(distribution);
    RunSettings run = GossipProblems.settings(NODES, epochs, 0, 1, new Sgd(), OPTIMUM + enough);
    Topology topology = Topologies.byName(graph, NODES);
    boolean symmetric = algorithm.equals("extra") || algorithm.equals("d2");
    MixingRule rule =
        symmetric ? MixingRules.byName("symmetrized") : MixingRules.defaultFor(topology);
    GossipSettings settings =
        new GossipSettings(
            run,
            new GossipGraph(topology, MixingSequence.constant(rule.weights(topology))),
            GossipAlgorithms.byName(algorithm),
            false);
    Objective objective =
        new Objective(new LinearModel(new LogisticLoss(), data.numFeatures(), false), 1e-4);
    return new GossipTrainer()
            .train(objective, data, settings, ProgressListener.SILENT)
            .finalObjective()
        - OPTIMUM;
  }

  private static TrainingData load(DataDistribution distribution) {
    Path file = DatasetMirror.assumePresent("a9a/a9a.train.libsvm.gz");
    return LOADED.computeIfAbsent(
        distribution,
        how ->
            DataLoader.load(
                SparkSessions.local(),
                DataSource.of(file.toString()),
                LoadOptions.of(NODES, 1, LabelKind.BINARY).withDistribution(how)));
  }
}
