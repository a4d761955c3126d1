package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The values that the page of options lists pass the checks that precede a run. */
class DocumentedValuesTest {
  /** Further options that a value needs, after an example of its constants. */
  private static final Map<String, String> COMPLETIONS =
      Map.of(
          "ssp",
          "ssp --staleness 2",
          "standalone",
          "standalone --servers 127.0.0.1:1",
          "ringmaster:R",
          "ringmaster:4",
          "drop:BOUND",
          "drop:4",
          "dirichlet:ALPHA",
          "dirichlet:0.5",
          "mlp",
          "mlp --layers 4,3,2",
          "two-islands",
          "two-islands --allow-disconnected",
          "column-stochastic",
          "column-stochastic --gossip-algorithm push-sum",
          "push-sum",
          "push-sum --topology directed-ring",
          "class:NAME",
          "class:" + TwoTowers.class.getName());

  @ParameterizedTest
  @CsvSource({
    "--modes, 4,",
    "--problem, 13,",
    "--scale, 3,",
    "--format, 5,",
    "--decimal, 2,",
    "--date-order, 2,",
    "--partition, 3,",
    "--schedule, 3,",
    "--optimizer, 6, --modes async",
    "--sync-algorithm, 6,",
    "--parallelism, 2, --modes sync",
    "--aggregation, 3, --sync-algorithm sgd",
    "--deployment, 3,",
    "--consistency, 3,",
    "--delay-rule, 7,",
    "--wire, 3, --modes async",
    "--transport, 3, --optimizer sgd",
    "--topology, 14, --workers 8",
    "--mixing, 8, --workers 7 --topology ring",
    "--gossip-algorithm, 9,",
    "--gossip-compression, 4, --gossip-algorithm choco"
  })
  void everyListedValueIsAcceptedAndNoOther(String flag, int numValues, String context)
      throws IOException {
    String command = "compare " + (context == null ? "" : context + " ") + flag + " ";
    List<String> values = listedValues(flag);
    assertThat(values).hasSizeGreaterThanOrEqualTo(numValues);
    for (String value : values) {
      assertThatCode(() -> check(command + COMPLETIONS.getOrDefault(value, value)))
          .as(value)
          .doesNotThrowAnyException();
    }
    assertThatThrownBy(() -> check(command + "unlisted")).hasMessageContaining("unlisted");
  }

  /** Reads the list with which a description begins, without its remarks and optional constants. */
  private static List<String> listedValues(String flag) throws IOException {
    String description =
        Files.readAllLines(Path.of("../docs/reference/options.md")).stream()
            .filter(line -> line.startsWith("- `" + flag + " "))
            .map(line -> line.substring(line.indexOf("`: ") + 3))
            .findFirst()
            .orElseThrow();
    String list =
        description
            .replaceAll(" \\([^)]*\\)|\\[\\S*]", "")
            .replaceAll("[.;]( .*|$)|,? for [^,:]*(?=\\.)", "")
            .replaceAll("^.*: |^One or more of ", "");
    return Arrays.stream(list.split(",? (or|and) |, "))
        .filter(value -> value.matches("[a-z][\\w:-]+") && !value.equals("file"))
        .toList();
  }

  private static void check(String command) {
    String[] words = command.split(" ");
    Object options =
        Triptych.commandLine(words)
            .parseArgs(words)
            .subcommand()
            .commandSpec()
            .mixins()
            .get("options")
            .userObject();
    var unused = ((TrainingOptions) options).experiment(null);
  }
}
