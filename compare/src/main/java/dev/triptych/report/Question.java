package dev.triptych.report;

import com.fasterxml.jackson.annotation.JsonValue;
import dev.triptych.core.OptionName;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** What a run of a comparison is meant to show. */
public enum Question implements OptionName {
  /** Which mode is fastest with its own default plan. */
  BEST_EFFORT,
  /** Which architecture is fastest with one optimizer, batch size and step size. */
  SAME_OPTIMIZER,
  /** The mode's own plan has the steps that all modes share. */
  BOTH;

  /** The setting of a run that names its question. */
  public static final String SETTING = "question";

  /** Returns null if the run's comparison did not distinguish the questions. */
  public static @Nullable Question of(RunsFile.Run run) {
    return Arrays.stream(values())
        .filter(each -> each.optionName().equals(run.settings().get(SETTING)))
        .findFirst()
        .orElse(null);
  }

  @JsonValue
  @Override
  public String optionName() {
    return OptionName.super.optionName();
  }

  String title() {
    return this == BEST_EFFORT ? "Best effort" : "Same optimizer";
  }
}
