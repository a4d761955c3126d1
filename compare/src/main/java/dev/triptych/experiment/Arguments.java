package dev.triptych.experiment;

import dev.triptych.ml.settings.Key;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The user's options as shell text, with secrets hidden.
 *
 * @param command repeats the experiment
 * @param options the text of each option that was set, on the command line or in a file, by its
 *     name
 */
public record Arguments(String command, Map<String, String> options) {

  /** The options without a {@link Key} that do not describe the training. */
  private static final Map<String, Key.Role> ROLES =
      Map.of(
          "--modes",
          Key.Role.VARIANTS,
          "--out",
          Key.Role.FILES,
          "--no-weights",
          Key.Role.FILES,
          "--config",
          Key.Role.FILES);

  /** Those that change the training in a way that no estimator can. */
  private static final List<String> WITHOUT_PARAM =
      List.of("--class-weights", "--exposure-column", "--partition", "--scale");

  public Arguments {
    options = Collections.unmodifiableMap(new LinkedHashMap<>(options));
  }

  public boolean has(String option) {
    return options.containsKey(option);
  }

  /** Returns a word as a shell reads it back. */
  public static String quoted(String word) {
    return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  /** Returns a copy of the options, without those in some roles. */
  Map<String, String> without(Key.Role... roles) {
    Map<String, String> kept = new LinkedHashMap<>(options);
    kept.keySet().removeIf(name -> List.of(roles).contains(role(name)));
    return kept;
  }

  private Key.Role role(String option) {
    Key<?> key = ComparisonKeys.byFlag(option);

    return key != null ? key.role() : ROLES.getOrDefault(option, Key.Role.TRAINING);
  }

  /** Returns true if an option changes the training in a way that no estimator can. */
  boolean lacksParam(String option) {
    Key<?> key = ComparisonKeys.byFlag(option);

    return key != null ? key.param() == null : WITHOUT_PARAM.contains(option);
  }
}
