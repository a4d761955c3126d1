package dev.triptych.cli;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** The options that most people need, in groups; {@code --help-all} shows all. */
final class ShortHelp {
  static final String ALL = "--help-all";

  /** Titles, each with its options. */
  private static final String[][] GROUPS = {
    {
      "Problem",
      "--data --label-column --ignore-columns --holdout --problem --lambda --no-intercept"
    },
    {
      "Training",
      "--modes --workers --budget --epochs --target --seeds --slow-worker --pace --explain"
    },
    {"Simulated cluster", "--costs --network --sweep"},
    {"General", "--master --conf --out --config --help " + ALL}
  };

  private ShortHelp() {}

  /** Does nothing to a command without the option {@value #ALL}. */
  static void applyTo(CommandLine command) {
    if (command.getCommandSpec().findOption(ALL) == null) {
      return;
    }
    command
        .getHelpSectionMap()
        .put(
            UsageMessageSpec.SECTION_KEY_OPTION_LIST,
            help -> asksForAll(help) ? help.optionList() : grouped(help));
  }

  private static boolean asksForAll(Help help) {
    CommandLine.ParseResult parsed = help.commandSpec().commandLine().getParseResult();
    return parsed != null && parsed.hasMatchedOption(ALL);
  }

  private static String grouped(Help help) {
    StringBuilder text = new StringBuilder();
    for (String[] group : GROUPS) {
      List<String> names = List.of(group[1].split(" "));
      List<OptionSpec> options = new ArrayList<>(help.commandSpec().options());
      options.removeIf(option -> !names.contains(option.longestName()));
      options.sort(Comparator.comparing(option -> names.indexOf(option.longestName())));
      if (options.isEmpty()) {
        continue;
      }
      Help.Layout layout = help.createDefaultLayout();
      layout.addOptions(options, help.parameterLabelRenderer());
      text.append("%n%s:%n%s".formatted(group[0], layout));
    }
    return text.toString();
  }
}
