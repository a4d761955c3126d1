package dev.triptych.experiment;

import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.async.train.Transport;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.gossip.algorithm.GossipAlgorithm;
import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.report.Recipe;
import dev.triptych.spark.data.DataSource;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.AnalysisException;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/**
 * Writes the commands that follow from a comparison.
 *
 * @param hasSharedData whether another process can read the data
 */
record Recipes(Experiment experiment, LoadedProblem problem, boolean hasSharedData) {
  private static final Set<String> OUTPUT =
      names("out config checkpoint-dir checkpoint-every resume");
  private static final Set<String> ONLY_FOR_COMPARING =
      names(
          "modes seeds best-effort-only no-whole-fits budget no-control slow-worker pace compute-delay snapshots no-weights workers"
              + " epochs aggregation parallelism transport gossip-algorithm costs network sweep");
  private static final Set<String> SYNC =
      names("sync-algorithm backup-workers tolerance local-steps local-passes");
  private static final Set<String> ASYNC =
      names(
          "shards servers spare-servers deployment consistency staleness delay-rule kkt-filter push-every pin-rows replicas wire");
  private static final Set<String> GOSSIP = names("topology allow-disconnected pin-rows");
  private static final Set<String> GOSSIP_ROUNDS =
      names("mixing local-steps global-average-every wire");
  private static final Map<String, Set<String>> BY_GOSSIP_ALGORITHM =
      Map.of(
          "choco",
          names("gossip-compression consensus-step-size"),
          "quasi-global-momentum",
          names("gossip-momentum"));

  private static Set<String> names(String text) {
    return Arrays.stream(text.split(" "))
        .map(name -> "--" + name)
        .collect(Collectors.toUnmodifiableSet());
  }

  /** A separate command cannot read a DataFrame or a temporary view. */
  static Recipes of(Experiment experiment, LoadedProblem problem, SparkSession spark) {
    return new Recipes(
        experiment,
        problem,
        experiment.estimator() == null && !isTemporary(experiment.problem().data(), spark));
  }

  private static boolean isTemporary(String data, SparkSession spark) {
    try {
      return data.startsWith(DataSource.TABLE)
          && spark.catalog().getTable(data.substring(DataSource.TABLE.length())).isTemporary();
    } catch (AnalysisException e) {
      return false; // A path in SQL syntax, which the catalog does not list.
    }
  }

  /** Returns how to train a complete model with the plan of a run. */
  Recipe of(Variant variant, TrainingRun run) {
    Map<String, String> options = optionsOf(variant);
    EstimatorCall estimator = new EstimatorCall(experiment, problem, variant, run);
    if (estimator.numReplicas() != null) {
      options.put("--model-replicas", "--model-replicas " + estimator.numReplicas());
    } else {
      options.remove("--model-replicas");
    }
    boolean alternates = problem.alternates(variant);
    if (variant.mode() == Mode.SYNC
        && !alternates
        && experiment.problem().model().isFlexible()
        && !experiment.mayValidate()) {
      options.put(
          "--sync-algorithm", "--sync-algorithm " + experiment.sync().algorithm.optionName());
    }
    if (problem.ratings() != null) {
      RatingsProblemLoader.keepSingleRatings(experiment, options);
    }
    List<String> words = new ArrayList<>(List.of("bin/triptych train"));
    words.addAll(options.values());
    words.add("--mode " + variant.mode().optionName());
    switch (variant.mode()) {
      case SYNC ->
          words.add(
              variant.way().isEmpty() || alternates
                  ? ""
                  : (variant.isModelParallel() ? "--parallelism " : "--aggregation ")
                      + variant.way());
      case ASYNC ->
          words.add(variant.transport() == Transport.SOCKET ? "" : "--transport " + variant.way());
      case GOSSIP ->
          words.add(
              !estimator.names("--gossip-algorithm") ? "" : "--gossip-algorithm " + variant.way());
      case MLLIB -> {}
    }
    words.add(!estimator.names("--workers") ? "" : "--workers " + problem.data().numWorkers());
    Double epochs = experiment.run().epochs;
    if (epochs != null || (experiment.run().hasTarget() && !alternates)) {
      words.add("--epochs " + plain(Objects.requireNonNullElse(epochs, RunLimits.MAX_EPOCHS)));
    }
    words.removeIf(String::isEmpty);
    return new Recipe(
        hasSharedData ? String.join(" ", words) : null,
        estimator.text(),
        estimator.missingParams(options.keySet()));
  }

  /**
   * Returns the same comparison with one optimizer in all modes, or null if no command can repeat
   * it.
   */
  @Nullable String likeForLike() {
    Map<String, String> options = new LinkedHashMap<>(experiment.arguments().options());
    options.keySet().removeAll(OUTPUT);
    options.remove("--model-replicas");
    options.replace("--workers", "--workers " + experiment.run().workers);
    options.put("--sync-algorithm", "--sync-algorithm sgd");
    boolean needsPlainSteps =
        experiment.modes().contains(Mode.GOSSIP)
            && !experiment.gossip().algorithms().stream().allMatch(GossipAlgorithm::usesOptimizer);
    options.putIfAbsent("--optimizer", needsPlainSteps ? "--optimizer sgd" : "--optimizer adagrad");
    options.put("--no-weights", "--no-weights");
    options.put("--aggregation", "--aggregation all-reduce");
    String command = experiment.simulated() == null ? "compare " : "simulate ";
    return hasSharedData && !problem.ranksItems()
        ? "bin/triptych " + command + String.join(" ", options.values())
        : null;
  }

  /** Returns the user's options without those of comparisons and of other variants. */
  private Map<String, String> optionsOf(Variant variant) {
    Set<String> dropped = new HashSet<>();
    Stream.of(SYNC, ASYNC, GOSSIP, GOSSIP_ROUNDS).forEach(dropped::addAll);
    BY_GOSSIP_ALGORITHM.values().forEach(dropped::addAll);
    switch (variant.mode()) {
      case SYNC -> dropped.removeAll(SYNC);
      case ASYNC -> dropped.removeAll(ASYNC);
      case GOSSIP -> {
        dropped.removeAll(GOSSIP);
        dropped.removeAll(BY_GOSSIP_ALGORITHM.getOrDefault(variant.way(), Set.of()));
        if (experiment.gossip().algorithm(variant.way()) instanceof RoundAlgorithm) {
          dropped.removeAll(GOSSIP_ROUNDS);
        }
        if (experiment.async().traffic().values() == ValueFormat.INT8) {
          dropped.add("--wire");
        }
      }
      case MLLIB -> {}
    }
    Map<String, String> options = new LinkedHashMap<>(experiment.arguments().options());
    Stream.of(dropped, OUTPUT, ONLY_FOR_COMPARING).forEach(options.keySet()::removeAll);
    return options;
  }

  static String plain(double value) {
    return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
  }
}
