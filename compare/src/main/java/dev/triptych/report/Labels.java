package dev.triptych.report;

import dev.triptych.report.RunsFile.Question;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The names that runs have in reports. */
final class Labels {
  private Labels() {}

  /**
   * A short name for each run, in order: its mode; where a mode occurs more than once also the
   * first of algorithm, settings and seed that tells its runs apart, or a number if nothing does.
   */
  static List<String> of(List<Run> runs) {
    boolean someEven =
        runs.stream().anyMatch(run -> !run.isYardstick() && !run.slowed().hasStragglers());
    boolean hasOwnPlans = runs.stream().anyMatch(run -> Question.of(run) == Question.BEST_EFFORT);
    Function<Run, String> name =
        run -> name(run) + (hasOwnPlans && run.isExtra() ? ", same optimizer" : "");
    List<String> labels = new ArrayList<>();
    for (Run run : runs) {
      boolean slowed = run.slowed().hasStragglers();
      List<Run> alike =
          runs.stream()
              .filter(other -> name.apply(other).equals(name.apply(run)))
              .filter(other -> other.slowed().hasStragglers() == slowed)
              .toList();
      String label =
          alike.size() == 1
              ? name.apply(run)
              : (name.apply(run) + " " + distinction(run, alike)).strip();
      labels.add(slowed && someEven ? label + ", slow worker" : label);
    }
    return labels;
  }

  /**
   * Names the first run of each mode as if it were the only one, and adds the seed to the others.
   */
  static List<String> ofRepetitions(List<Run> runs) {
    List<Series> all = Series.of(runs);
    List<String> names = Series.labels(all);
    String[] labels = new String[runs.size()];
    for (int s = 0; s < all.size(); s++) {
      List<Integer> indices = all.get(s).indices();
      for (int i : indices) {
        labels[i] = names.get(s) + (i == indices.get(0) ? "" : ", seed " + runs.get(i).seed());
      }
    }
    return List.of(labels);
  }

  private static String name(Run run) {
    return run.settings()
        .getOrDefault(
            WholeFits.CANDIDATE,
            run.isModelParallel() ? run.mode() + " model-parallel" : run.mode());
  }

  @SuppressWarnings("ReferenceEquality") // Equal runs still need different numbers.
  private static String distinction(Run run, List<Run> ofMode) {
    if (tellsApart(ofMode, Run::algorithm)) {
      return run.algorithm();
    }
    String source = run.source();
    if (source != null && tellsApart(ofMode, other -> other.source())) {
      return source;
    }
    if (tellsApart(ofMode, other -> choices(other, ofMode))) {
      return choices(run, ofMode);
    }
    for (Map.Entry<String, String> setting : run.settings().entrySet()) {
      String key = setting.getKey();
      if (!Series.OUTCOMES.contains(key)
          && tellsApart(ofMode, other -> other.settings().getOrDefault(key, ""))) {
        return key.equals("aggregation")
            ? setting.getValue().replace("tree", "")
            : key + " " + setting.getValue();
      }
    }
    return tellsApart(ofMode, Run::seed)
        ? "seed " + run.seed()
        : "#" + (1 + IntStream.range(0, ofMode.size()).filter(i -> ofMode.get(i) == run).sum());
  }

  /**
   * Returns the algorithm, graph and delay rule of a run, as far as the others have different ones.
   */
  private static String choices(Run run, List<Run> ofMode) {
    return Stream.<Function<Run, String>>of(
            Run::algorithm, each -> each.settings().getOrDefault("topology", ""), Run::delayRule)
        .filter(choice -> ofMode.stream().map(choice).distinct().count() > 1)
        .map(choice -> choice.apply(run))
        .filter(value -> !value.isEmpty())
        .collect(Collectors.joining(" "));
  }

  private static boolean tellsApart(List<Run> runs, Function<Run, @Nullable Object> property) {
    return runs.stream().map(property).distinct().count() == runs.size();
  }
}
