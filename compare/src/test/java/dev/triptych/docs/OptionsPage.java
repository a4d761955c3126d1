package dev.triptych.docs;

import dev.triptych.cli.Triptych;
import dev.triptych.ml.settings.Keys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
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

  private static final String HEAD =
      """
      # Options

      This page is generated from `--help-all`. `train` takes a single `--mode`, and `--explain` to \
      print its plan. `simulate` and `advise` also take the options of `compare`.
      """;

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
    StringBuilder page = new StringBuilder(HEAD);
    Set<String> described = new HashSet<>();
    commands.forEach((name, command) -> page.append(section(name, command, described)));
    return page.toString();
  }

  /** Names without a description what an earlier section has described. */
  private static String section(String name, CommandLine command, Set<String> described) {
    StringBuilder items = new StringBuilder();
    List<String> repeated = new ArrayList<>();
    for (OptionSpec option : command.getCommandSpec().options()) {
      if (option.usageHelp() || option.versionHelp()) {
        continue;
      }
      String item = item(option);
      if (described.add(item)) {
        items.append(
            name.equals("compare") ? item : item.replace(Keys.TOPOLOGIES, "A graph, as above"));
      } else if (!name.equals("simulate")) {
        repeated.add("`" + option.longestName() + "`");
      }
    }
    if (!repeated.isEmpty()) {
      items.append("- As above: ").append(String.join(", ", repeated)).append(".\n");
    }
    String title = name.equals("compare") ? "train and compare" : name;
    return items.isEmpty() ? "" : "\n## " + title + "\n" + items;
  }

  private static String item(OptionSpec option) {
    String description =
        Arrays.stream(option.description())
            .map(line -> line.replace("${DEFAULT-VALUE}", option.defaultValueString()))
            .collect(Collectors.joining(" "));
    String value = option.arity().max() > 0 ? " " + option.paramLabel() : "";
    return "- `%s%s`: %s\n"
        .formatted(
            option.longestName(),
            value,
            description
                .replace("; see train --explain", "")
                .replace("<", "&lt;")
                .replace("*", "\\*")
                .replace("%%", "%"));
  }
}
