package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** The command line accepts every command and flag of every release. */
class ReleasedFlagsTest {
  private static final CommandLine ROOT = Triptych.commandLine();

  static List<String> commands() throws IOException {
    List<String> lines = new ArrayList<>();
    for (String release : List.of("35fa6eb3", "7490f2df", "e6d4b57c", "7e8c8597", "1a05cf10")) {
      lines.addAll(
          Files.readAllLines(Path.of("src/test/resources/released", release, "flags.txt")));
    }
    return lines;
  }

  @ParameterizedTest
  @MethodSource("commands")
  void commandKeepsItsFlagsAndTheirArity(String line) {
    String[] parts = line.split(": ", 2);
    String[] names = parts[0].split(" ");
    CommandLine command = ROOT;
    for (int i = 1; i < names.length; i++) {
      assertThat(command.getSubcommands()).containsKey(names[i]);
      command = command.getSubcommands().get(names[i]);
    }
    List<String> accepted = new ArrayList<>();
    for (OptionSpec option : command.getCommandSpec().options()) {
      for (String name : option.names()) {
        if (option.arity().contains(0)) {
          accepted.add(name);
        }
        if (option.arity().contains(1)) {
          accepted.add(name + "=");
        }
        if (option.isMultiValue()) {
          accepted.add(name + "=...");
        }
      }
    }
    assertThat(accepted).as(parts[0]).contains(parts[1].split(" "));
  }

  @ParameterizedTest
  @CsvSource({
    "--modes, sync async gossip mllib",
    "--partition, iid by-label dirichlet:0.5",
    "--schedule, constant inverse inverse-sqrt",
    "--optimizer, sgd momentum nesterov adagrad adam ftrl",
    "--sync-algorithm, lbfgs gd gd-line-search sgd local-sgd svrg",
    "--aggregation, tree reduce-scatter all-reduce",
    "--deployment, driver executors standalone",
    "--consistency, bsp ssp asp",
    "--delay-rule, none inverse mishchenko koloskova ringmaster:4 dc-asgd drop:4",
    "--wire, float64 float32 int8",
    "--transport, socket memory locked",
    "--max-wait, 5us 5ms 2.5s 1min"
  })
  void flagKeepsItsValues(String flag, String values) {
    for (String value : values.split(" ")) {
      assertThat(ROOT.parseArgs("compare", flag, value).subcommand().hasMatchedOption(flag))
          .isTrue();
    }
  }
}
