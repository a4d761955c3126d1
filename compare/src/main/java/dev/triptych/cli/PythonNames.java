package dev.triptych.cli;

import dev.triptych.experiment.ComparisonKeys;
import dev.triptych.ml.settings.Key;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Rewrites the options in a message as the arguments of Python's {@code compare}. */
record PythonNames(boolean hasEstimator) implements UnaryOperator<String> {
  /** An option outside a path or quotes, with a number or a duration as its value. */
  private static final Pattern OPTION =
      Pattern.compile(
          "(?<![^\\s(])--([a-z]+(?:-[a-z]+)*)(?: (\\d+(?:\\.\\d+)?)(ms|s|m|h)?(?![\\w%]|[:.,]\\d))?");

  @Override
  public String apply(String message) {
    return OPTION
        .matcher(message)
        .replaceAll(
            found -> {
              Key<?> key = hasEstimator ? ComparisonKeys.byFlag("--" + found.group(1)) : null;
              String param = key == null || key.role().suitsEstimator() ? "" : key.paramName();
              boolean isRefused =
                  message.startsWith(": not supported with an estimator", found.end());
              String name =
                  !param.isEmpty() && !isRefused
                      ? param
                      : found.group(1).replace('-', '_').replace("lambda", "lambda_");
              if (found.group(2) == null) {
                return name;
              }
              return name
                  + "="
                  + (found.group(3) == null
                      ? found.group(2)
                      : '"' + found.group(2) + found.group(3) + '"');
            });
  }
}
