package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.experiment.ComparisonKeys;
import dev.triptych.ml.settings.Key;
import dev.triptych.ml.settings.Settings;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Turns declared settings into options, and the values of options into settings. */
final class KeyOptions {
  private KeyOptions() {}

  /** Returns a mixin whose options keep their text, which the keys parse. */
  static CommandSpec mixin() {
    CommandSpec mixin = CommandSpec.create();
    for (Key<?> key : ComparisonKeys.options()) {
      Key.Option declared = Objects.requireNonNull(key.option());
      OptionSpec.Builder option = OptionSpec.builder(key.toString()).description(declared.help());
      if (declared.label().isEmpty()) {
        option.type(boolean.class).initialValue(false).fallbackValue("true");
      } else if (key.isList()) {
        option
            .paramLabel(declared.label())
            .type(List.class)
            .auxiliaryTypes(String.class)
            .splitRegex(",");
      } else {
        option.paramLabel(declared.label()).type(String.class);
      }
      mixin.addOption(option.build());
    }
    return mixin;
  }

  /** Returns what a parsed command line and its configuration file set. */
  static Settings read(CommandSpec mixin) {
    Settings settings = Settings.NONE;
    for (Key<?> key : ComparisonKeys.options()) {
      settings = add(settings, key, mixin.findOption(key.toString()).getValue());
    }
    return settings;
  }

  private static <T> Settings add(Settings settings, Key<T> key, @Nullable Object given) {
    if (given == null || given.equals(false)) {
      return settings;
    }
    List<?> texts = given instanceof List<?> several ? several : List.of(given);
    requireDistinct(key, texts);
    return settings.withAll(
        key,
        texts.stream().flatMap(text -> Stream.ofNullable(key.parse(text.toString()))).toList());
  }

  static void requireDistinct(Object option, List<?> values) {
    Set<Object> known = new HashSet<>();
    values.forEach(value -> require(known.add(value), "%s: %s is named twice", option, value));
  }
}
