package dev.triptych.experiment;

import dev.triptych.async.train.Transport;
import dev.triptych.core.OptionName;
import dev.triptych.gossip.algorithm.GossipAlgorithm;
import dev.triptych.report.Question;
import dev.triptych.report.RunsFile.Protocol;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.Parallelism;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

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

  /** Returns null if the planner chooses. */
  @Nullable Aggregation aggregation() {
    if (way.isEmpty()) {
      return null;
    }
    return isModelParallel() ? Aggregation.ALL_REDUCE : OptionName.parse(Aggregation.class, way);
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
    boolean hasControl = experiment.compares() && !experiment.comparison().noControl;
    boolean anySlow =
        experiment.run().stragglers.anySlow()
            || (experiment.isRace() && experiment.run().workers > 1 && hasControl);
    List<Boolean> slowed = anySlow && hasControl ? List.of(false, true) : List.of(anySlow);
    List<Variant> all = new ArrayList<>();
    for (Mode mode : experiment.modes()) {
      List<String> ways =
          switch (mode) {
            case SYNC -> syncWays(experiment);
            case ASYNC ->
                experiment.async().transports.stream().map(OptionName::optionName).toList();
            case GOSSIP ->
                experiment.gossip().algorithms().stream().map(GossipAlgorithm::name).toList();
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
    SyncOptions sync = experiment.sync();
    List<String> ways = new ArrayList<>();
    boolean plansAggregation =
        experiment.estimator() != null
            || (experiment.isPlannedRace() && !experiment.simulatesWorkers());
    if (sync.has(Parallelism.DATA) && sync.aggregation == null && plansAggregation) {
      ways.add("");
    } else if (sync.has(Parallelism.DATA)) {
      sync.aggregations(experiment.isRace()).forEach(each -> ways.add(each.optionName()));
    }
    if (sync.has(Parallelism.MODEL)) {
      ways.add(MODEL);
    }
    return ways;
  }
}
