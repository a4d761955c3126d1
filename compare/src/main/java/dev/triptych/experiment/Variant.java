package dev.triptych.experiment;

import dev.triptych.async.train.Transport;
import dev.triptych.core.OptionName;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.settings.Settings;
import dev.triptych.report.RunsFile.Protocol;
import dev.triptych.report.RunsFile.Question;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncSettings.Aggregation;
import dev.triptych.sync.SyncSettings.Parallelism;
import java.util.ArrayList;
import java.util.List;

/**
 * One way to train that an experiment times.
 *
 * @param way value of the mode's own option: {@code --aggregation}, {@code --transport} or {@code
 *     --gossip-algorithm}; empty where the planner chooses the aggregation
 * @param label such as {@code async}, {@code async-memory} or {@code gossip-extra}; also the folder
 *     of its weights
 * @param slowed whether there is a straggler
 * @param question that its runs answer
 */
record Variant(Mode mode, String way, String label, boolean slowed, Question question) {
  /** The way of the model-parallel variant of sync mode. */
  private static final String MODEL = Parallelism.MODEL.optionName();

  boolean isModelParallel() {
    return mode == Mode.SYNC && way.equals(MODEL);
  }

  /** Returns the settings of this candidate among those of an experiment. */
  Settings settings(Experiment experiment) {
    Settings own = select(experiment.settings());
    if (mode == Mode.MLLIB || isExtra()) {
      own = own.with(Keys.SYNC_ALGORITHM, SyncSettings.Algorithm.SGD);
    }
    if (mode != Mode.SYNC || !experiment.compares()) {
      return own;
    } else if (isModelParallel()) {
      return own.with(Keys.AGGREGATION, Aggregation.ALL_REDUCE);
    }
    return own.with(Keys.AGGREGATION, way.isEmpty() ? null : Keys.AGGREGATION.parse(way));
  }

  /** Keeps this variant's value of each option that takes several. */
  Settings select(Settings all) {
    Settings own =
        all.with(Keys.MODE, mode.architecture())
            .replacing(Keys.PARALLELISM, isModelParallel() ? Parallelism.MODEL : Parallelism.DATA);
    return switch (mode) {
      case ASYNC -> own.replacing(Keys.TRANSPORT, transport());
      case GOSSIP -> own.replacing(Keys.GOSSIP_ALGORITHM, way);
      case SYNC, MLLIB -> own;
    };
  }

  /** Returns true if it runs only to compare the architectures, and keeps no model. */
  boolean isExtra() {
    return question == Question.SAME_OPTIMIZER;
  }

  Variant withoutStraggler() {
    return new Variant(mode, way, label, false, question);
  }

  Variant answering(Question other) {
    return new Variant(
        mode,
        way,
        other == Question.SAME_OPTIMIZER ? label + Protocol.SAME_OPTIMIZER_SUFFIX : label,
        slowed,
        other);
  }

  Transport transport() {
    return OptionName.parse(Transport.class, way);
  }

  String title() {
    return slowed ? label + ", simulated straggler" : label;
  }

  /** Returns all best-effort variants, mode by mode; a straggler follows its control. */
  static List<Variant> all(Experiment experiment) {
    boolean hasControl =
        experiment.compares() && !experiment.settings().isSet(ComparisonKeys.NO_CONTROL);
    boolean anySlow =
        experiment.stragglers().anySlow()
            || (experiment.isRace() && experiment.workers() > 1 && hasControl);
    List<Boolean> slowed = anySlow && hasControl ? List.of(false, true) : List.of(anySlow);
    List<Variant> all = new ArrayList<>();
    for (Mode mode : experiment.modes()) {
      List<String> ways =
          switch (mode) {
            case SYNC -> syncWays(experiment);
            case ASYNC ->
                experiment.settings().all(Keys.TRANSPORT).stream()
                    .map(OptionName::optionName)
                    .toList();
            case GOSSIP -> experiment.settings().all(Keys.GOSSIP_ALGORITHM);
            case MLLIB -> List.of("");
          };
      for (String way : ways) {
        boolean plain =
            List.of("", "tree", "socket").contains(way) || (ways.size() == 1 && mode != Mode.ASYNC);
        String label = mode.optionName() + (plain ? "" : "-" + way);
        // MLlib's workers cannot be slowed down.
        for (boolean slow : mode == Mode.MLLIB ? List.of(false) : slowed) {
          all.add(new Variant(mode, way, label, slow, Question.BEST_EFFORT));
        }
      }
    }
    return all;
  }

  private static List<String> syncWays(Experiment experiment) {
    List<Parallelism> kinds = experiment.settings().all(Keys.PARALLELISM);
    boolean plansAggregation =
        !experiment.settings().isSet(Keys.AGGREGATION)
            && (experiment.estimator() != null
                || (experiment.isPlannedRace() && !experiment.simulatesWorkers()));
    List<String> ways = new ArrayList<>();
    if (kinds.contains(Parallelism.DATA)) {
      ways.addAll(
          plansAggregation
              ? List.of("")
              : aggregations(experiment).stream().map(Aggregation::optionName).toList());
    }
    if (kinds.contains(Parallelism.MODEL)) {
      ways.add(MODEL);
    }
    return ways;
  }

  /**
   * Returns the data-parallel aggregations. A simulated or checkpointed race adds all-reduce, which
   * shows the cost of Spark jobs.
   */
  static List<Aggregation> aggregations(Experiment experiment) {
    Settings settings = experiment.settings();
    if (settings.isSet(Keys.AGGREGATION)) {
      return settings.all(Keys.AGGREGATION);
    }
    return experiment.isRace() && settings.get(Keys.SYNC_ALGORITHM) == SyncSettings.Algorithm.LBFGS
        ? List.of(Aggregation.TREE, Aggregation.ALL_REDUCE)
        : List.of(Aggregation.TREE);
  }
}
