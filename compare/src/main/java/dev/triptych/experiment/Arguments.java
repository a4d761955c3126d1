package dev.triptych.experiment;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The user's options as shell text, with secrets hidden.
 *
 * @param command repeats the experiment
 * @param options the text of each option that was set, on the command line or in a file, by its
 *     name
 */
public record Arguments(String command, Map<String, String> options) {
  public Arguments {
    options = Collections.unmodifiableMap(new LinkedHashMap<>(options));
  }
}
