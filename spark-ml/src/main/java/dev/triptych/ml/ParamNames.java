package dev.triptych.ml;

import dev.triptych.core.Setting;
import dev.triptych.core.SettingMessage;
import dev.triptych.ml.settings.Key;
import dev.triptych.ml.settings.Keys;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.commons.lang3.exception.ExceptionUtils;

/** Makes library errors name the estimators' params. */
final class ParamNames {
  static final Map<Setting, String> NAMES =
      Keys.params().stream()
          .filter(key -> key.name() != null)
          .collect(Collectors.toUnmodifiableMap(Key::name, Key::paramName));

  private ParamNames() {}

  /**
   * Throws the first error in the causal chain that names a setting, with param names, or else the
   * failure itself. Never returns.
   */
  static RuntimeException rethrow(Exception failure) {
    for (Throwable cause : ExceptionUtils.getThrowables(failure)) {
      if (cause instanceof SettingMessage.Carrier carrier) {
        RuntimeException spelled = carrier.spelled(NAMES);
        if (!String.valueOf(spelled.getMessage()).equals(cause.getMessage())) {
          spelled.setStackTrace(cause.getStackTrace());
          throw spelled;
        }
      }
    }
    return ExceptionUtils.rethrow(failure);
  }
}
