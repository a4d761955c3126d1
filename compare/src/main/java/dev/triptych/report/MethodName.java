package dev.triptych.report;

import static java.util.Map.entry;

import dev.triptych.core.training.Phase;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Run;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Names what a run executed. A phase that it never began is left out. */
final class MethodName {
  private static final Map<String, String> NAMES =
      Map.ofEntries(
          entry("lbfgs", "L-BFGS"),
          entry("owlqn", "OWL-QN"),
          entry("gd", "gradient descent"),
          entry("gd-line-search", "gradient descent"),
          entry("svrg", "SVRG"),
          entry("als", "ALS"),
          entry("sgd", "SGD"),
          entry("ftrl", "FTRL"),
          entry("adam", "Adam"),
          entry("nesterov", "Nesterov"));

  private MethodName() {}

  /** Returns text such as {@code local AdaGrad, then L-BFGS} for the beginning of a run's trace. */
  static String of(Run run, List<Point> trace) {
    String name =
        trace.stream()
            .skip(1)
            .map(point -> Objects.requireNonNullElse(point.phase(), Phase.MAIN.optionName()))
            .distinct()
            .map(phase -> ofPhase(run, phase))
            .filter(text -> !text.isEmpty())
            .collect(Collectors.joining(", then "));
    return name.isEmpty() ? main(run) : name;
  }

  private static String ofPhase(Run run, String phase) {
    if (phase.equals(Phase.WARM_START.optionName())) {
      return "local AdaGrad";
    } else if (phase.equals(Phase.REFINEMENT.optionName())) {
      return "L-BFGS";
    }
    return phase.equals(Phase.MAIN.optionName()) ? main(run) : "";
  }

  private static String main(Run run) {
    String algorithm = run.algorithm();
    String optimizer = run.settings().get("optimizer");
    if (optimizer == null
        || run.isYardstick()
        || (NAMES.containsKey(algorithm) && !algorithm.equals("sgd"))) {
      return NAMES.getOrDefault(algorithm, algorithm);
    }
    String rule =
        optimizer.contains("adagrad")
            ? "AdaGrad"
            : optimizer.contains("rmsprop") ? "RMSProp" : NAMES.getOrDefault(optimizer, optimizer);
    return List.of("sgd", "asp").contains(algorithm)
        ? rule
        : rule + " with " + algorithm.replace("gradient-", "gradient ");
  }
}
