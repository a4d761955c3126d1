package dev.triptych.experiment;

import dev.triptych.core.plan.WorkerSettings;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.commons.lang3.StringUtils;
import org.jspecify.annotations.Nullable;

/**
 * The user's options as shell text, with secrets hidden.
 *
 * @param command repeats the experiment
 * @param options the text of each option that was set, on the command line or in a file, by its
 *     name
 * @param scopes of all options that declare one, by name and in the order of the help
 */
public record Arguments(String command, Map<String, String> options, Map<String, Scope> scopes) {
  public Arguments {
    options = Collections.unmodifiableMap(new LinkedHashMap<>(options));
  }

  public boolean has(String option) {
    return options.containsKey(option);
  }

  /** Returns a copy of the options, without those of some scopes. */
  Map<String, String> without(Predicate<Scope> isDropped) {
    Map<String, String> kept = new LinkedHashMap<>(options);
    kept.keySet().removeIf(name -> scopes.containsKey(name) && isDropped.test(scopes.get(name)));
    return kept;
  }

  /** Returns the first option that rules out replicas in one of the modes, or null. */
  public @Nullable String conflictWithReplicas(List<Mode> modes) {
    Map<String, String> values = new HashMap<>();
    options.forEach((name, text) -> values.put(name, StringUtils.substringAfter(text, " ")));
    if (options.containsKey("--model-replicas")) {
      values.remove("--slow-worker"); // The straggler is one of the replicas.
    }
    return WorkerSettings.conflict(modes.stream().map(Mode::optionName).toList(), values);
  }
}
