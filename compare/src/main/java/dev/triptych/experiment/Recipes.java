package dev.triptych.experiment;

import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.async.train.Transport;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.gossip.algorithm.GossipAlgorithm;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.ml.settings.Key;
import dev.triptych.ml.settings.Keys;
import dev.triptych.report.RunsFile.Recipe;
import dev.triptych.spark.data.DataSource;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.spark.sql.AnalysisException;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/**
 * Writes the commands that follow from a comparison.
 *
 * @param hasSharedData whether another process can read the data
 */
record Recipes(Experiment experiment, LoadedProblem problem, boolean hasSharedData) {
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
        && experiment.problem().model.isFlexible()
        && !experiment.mayValidate()) {
      options.put(
          "--sync-algorithm",
          "--sync-algorithm " + experiment.settings().get(Keys.SYNC_ALGORITHM).optionName());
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
              !estimator.names(Keys.GOSSIP_ALGORITHM) ? "" : "--gossip-algorithm " + variant.way());
      case MLLIB -> {}
    }
    words.add(!estimator.names(Keys.WORKERS) ? "" : "--workers " + problem.data().numWorkers());
    Double epochs = experiment.epochs();
    if (epochs != null || (experiment.hasTarget() && !alternates)) {
      words.add("--epochs " + plain(Objects.requireNonNullElse(epochs, RunLimits.MAX_EPOCHS)));
    }
    words.removeIf(String::isEmpty);

    return new Recipe(
        hasSharedData ? String.join(" ", words) : null,
        estimator.text(),
        options.keySet().stream().filter(experiment.arguments()::lacksParam).toList());
  }

  /**
   * Returns the same comparison with one optimizer in all modes, or null if no command can repeat
   * it.
   */
  @Nullable String likeForLike() {
    Map<String, String> options = experiment.arguments().without(Key.Role.FILES);
    options.remove("--model-replicas");
    options.replace("--workers", "--workers " + experiment.workers());
    options.put("--sync-algorithm", "--sync-algorithm sgd");
    boolean needsPlainSteps =
        experiment.modes().contains(Mode.GOSSIP)
            && !experiment.settings().all(Keys.GOSSIP_ALGORITHM).stream()
                .map(GossipAlgorithms::byName)
                .allMatch(GossipAlgorithm::usesOptimizer);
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
    Map<String, String> options =
        experiment.arguments().without(Key.Role.VARIANTS, Key.Role.COMPARISON, Key.Role.FILES);
    experiment.settings().keys().stream()
        .filter(key -> !applies(key, variant))
        .forEach(key -> options.remove(key.toString()));
    if (variant.mode() == Mode.GOSSIP && experiment.settings().get(Keys.WIRE) == ValueFormat.INT8) {
      options.remove("--wire");
    }
    return options;
  }

  private static boolean applies(Key<?> key, Variant variant) {
    String owner = key.algorithm();
    return key.appliesTo(variant.mode().architecture())
        && (variant.mode() != Mode.GOSSIP
            || owner.isEmpty()
            || owner.equals(variant.way())
            || (owner.equals(Key.ROUNDS)
                && GossipAlgorithms.byName(variant.way()) instanceof RoundAlgorithm));
  }

  static String plain(double value) {
    return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
  }
}
