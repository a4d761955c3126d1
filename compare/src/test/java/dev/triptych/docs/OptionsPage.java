package dev.triptych.docs;

import dev.triptych.cli.Triptych;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/**
 * {@code docs/reference/options.md}, made of what the commands know of their options. {@link
 * DocumentationTest} holds the page to it; {@link #main} writes it anew.
 */
final class OptionsPage {
  static final Path FILE = Path.of("..", "docs", "reference", "options.md");

  private static final List<String> COMMANDS =
      List.of(
          "compare",
          "predict",
          "recommend",
          "simulate",
          "measure",
          "topology",
          "server",
          "report",
          "datasets");

  private OptionsPage() {}

  /** Run it in the folder {@code compare}. */
  public static void main(String[] args) throws IOException {
    Files.writeString(FILE, text());
  }

  static String text() {
    Map<String, CommandLine> all = new CommandLine(new Triptych()).getSubcommands();
    Map<String, CommandLine> commands = new LinkedHashMap<>();
    for (String name : COMMANDS) {
      commands.put(name, all.get(name));
      all.get(name)
          .getSubcommands()
          .forEach((inner, command) -> commands.put(name + " " + inner, command));
    }
    StringBuilder page =
        new StringBuilder(
            "# Options\n\nThe options shown by `--help-all`. `train` accepts those of"
                + " `compare` with a single `--mode`; `simulate` and `advise` add their own. `predict` and `recommend` also take the file format and Spark options. This page is"
                + " generated from the code.\n");
    Set<String> ofCompare =
        all.get("compare").getCommandSpec().options().stream()
            .map(OptionsPage::row)
            .collect(Collectors.toSet());
    for (String command : commands.keySet()) {
      List<OptionSpec> options =
          commands.get(command).getCommandSpec().options().stream()
              .filter(option -> !option.usageHelp() && !option.versionHelp())
              .filter(
                  option ->
                      !List.of("simulate", "predict", "recommend").contains(command)
                          || !ofCompare.contains(row(option)))
              .toList();
      if (options.isEmpty()) {
        continue;
      }
      page.append("\n## ").append(command).append("\n\n| Option | Description |\n|---|---|\n");
      options.forEach(option -> page.append(row(option)));
    }
    return page.toString();
  }

  private static String row(OptionSpec option) {
    String description =
        Arrays.stream(option.description())
            .map(line -> line.replace("${DEFAULT-VALUE}", option.defaultValueString()))
            .collect(Collectors.joining(" "));
    String value = option.arity().max() > 0 ? " " + option.paramLabel() : "";
    return "| `%s%s` | %s |\n"
        .formatted(
            option.longestName(),
            value.replace("|", "\\|"),
            description
                .replace("|", "\\|")
                .replace("<", "&lt;")
                .replace("*", "\\*")
                .replace("%%", "%"));
  }
}
