package dev.triptych.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.cli.CommandLineRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands of the theory page show their claims. {@code -Dtheory.seeds=5} tries more seeds. */
@Tag("extended")
@Timeout(300)
class TheoryPageIT {

  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          0 | (?s)gossip .*async took 1?\\d(\\.\\d+)?% of sync's time, but .* times as many updates
          1 | Use async drop:16: .*\\s.*updates old set async back from .*; async drop:16 stayed within
          2 | Use gossip complete: .*\\sBetter-connected graphs needed fewer passes
          3 | Use gossip ring: .*\\sgossip two-islands does not converge
          4 | A pass took .* in shared memory, and .* with messages
          5 | Use sync model-parallel: .*\\s.*sent \\d+ kB per pass, and data parallelism [\\d.]+ MB
          """)
  void theHeadlineStatesTheClaim(int position, String headline) throws IOException {
    DocumentedCommand command =
        DocumentedCommand.all().stream()
            .filter(each -> each.place().startsWith("docs/start/theory-in-pictures.md"))
            .toList()
            .get(position);
    for (int seed = 1; seed <= Integer.getInteger("theory.seeds", 1); seed++) {
      List<String> words = new ArrayList<>(command.arguments());
      words.addAll(List.of("--seed=" + seed, "--no-weights", "--out=" + folder.resolve("" + seed)));

      CommandLineRun run = CommandLineRun.of(words.toArray(String[]::new));

      assertThat(run.status()).as(run.err()).isZero();
      assertThat(run.out()).as("seed %d", seed).containsPattern(headline);
    }
  }
}
