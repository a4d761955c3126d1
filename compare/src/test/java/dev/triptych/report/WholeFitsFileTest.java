package dev.triptych.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class WholeFitsFileTest {
  static final Path SAVED = Path.of("src/test/resources/runs-whole-fits/runs.json");

  @Test
  void aSavedFileKeepsItsFitsAndItsAdvice() {
    RunsFile file = ReportFiles.read(SAVED);

    assertThat(RunsJson.read("again", ReportFiles.json(file))).isEqualTo(file);
    assertThat(Verdict.of(file).lines())
        .contains(
            "Use sync: its whole fit took 680 ms, versus 1.3 s for gossip.",
            "gossip lost most time in refinement: 257 ms, versus none.")
        .noneMatch(line -> line.matches(".*\\(0\\.\\d+×.*"));
  }

  @Test
  void mergedFilesAreRankedByTheirFits() {
    RunsFile merged = ReportFiles.merge(new TreeMap<>(Map.of("a", SAVED, "b", SAVED)));

    assertThat(Verdict.of(merged).recommendation().first()).containsExactly("sync a", "sync b");
    assertThat(merged.runs().get(merged.fits().candidates().get(3).run()).source()).isEqualTo("b");
  }

  @Test
  void theTimeOfASampleIsExtrapolated() throws IOException {
    String json =
        Files.readString(SAVED)
            .replace("\"candidates\"", "\"sampleShare\": 0.1, \"candidates\"")
            .replace("\"ending\"", "\"sample\": \"a tenth\", \"ending\"");

    assertThat(String.join("\n", Verdict.of(RunsJson.read("sampled", json)).lines()))
        .contains("680 ms on a sample", "On all rows, sync could take up to 6.8 s");
  }

  @Test
  void anEasierLevelRanksTheSameOptimizerIfNoModeReachesTheUsualOne() throws IOException {
    String json =
        Files.readString(SAVED).replaceFirst("\"optimum\" : [\\d.]+", "\"optimum\" : 0.29");

    assertThat(String.join("\n", Verdict.of(RunsJson.read("unreached", json)).lines()))
        .contains("reached 10% relative suboptimality")
        .doesNotContain("no mode reached");
  }

  @Test
  void aLevelThatAConstantReachesIsPointedOutBesideWholeFits() throws IOException {
    String json =
        Files.readString(SAVED).replaceFirst("\"constant\" : [\\d.]+", "\"constant\" : 0.3");

    assertThat(Verdict.of(RunsJson.read("useless", json)).notes())
        .contains(
            "A constant prediction reaches the level of the runs with the same optimizer too.");
  }

  @Test
  void aFitWithoutItsRunIsRefused() throws IOException {
    String json = Files.readString(SAVED).replaceFirst("\"run\" : 0", "\"run\" : 99");

    assertThatThrownBy(() -> RunsJson.read("bad.json", json))
        .hasMessageStartingWith("bad.json: fits: expected a run below 9");
  }
}
