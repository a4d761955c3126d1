package dev.triptych.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.InvalidInputException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReportFilesTest {
  private static final RunsFile TRAINED = new TrainedRuns().file();

  @TempDir Path folder;

  @Test
  void simulatedTimesStayLabeledInAMergedReport() throws IOException {
    Map<String, Path> files =
        Map.of("real", folder.resolve("real"), "simulated", folder.resolve("simulated"));
    HandMade run = HandMade.run("sync", 1, .01);
    ReportFiles.write(files.get("real"), HandMade.file(null, 0.0, run));
    ReportFiles.write(
        files.get("simulated"),
        HandMade.file(RunsFile.Environment.simulated(4, 1, 1e9, 0), null, 0.0, run));

    assertThat(Verdict.of(ReportFiles.merge(files)).conditions()).isEqualTo("Times are simulated.");
  }

  @Test
  void whatWasWrittenIsReadBackEqual() throws IOException {
    ReportFiles.write(folder.resolve("new/out"), TRAINED);

    assertThat(ReportFiles.read(folder.resolve("new/out/runs.json"))).isEqualTo(TRAINED);
    assertThat(ReportFiles.read(folder.resolve("new/out"))).isEqualTo(TRAINED);
  }

  @Test
  void nothingButTheThreeFilesIsLeftBehind() throws IOException {
    ReportFiles.write(folder, TRAINED);
    ReportFiles.write(folder, TRAINED);

    try (Stream<Path> files = Files.list(folder)) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .containsExactlyInAnyOrder("runs.json", "trace.csv", "report.html");
    }
  }

  @Test
  void severalFilesOfOneProblemAreMergedInOrder() throws IOException {
    ReportFiles.write(folder.resolve("a"), with(TRAINED.runs().subList(0, 1), "first"));
    ReportFiles.write(folder.resolve("b"), with(TRAINED.runs().subList(1, 3), "second"));

    Map<String, Path> files = new LinkedHashMap<>();
    files.put("monday", folder.resolve("a/runs.json"));
    files.put("friday", folder.resolve("b"));
    RunsFile merged = ReportFiles.merge(files);

    assertThat(merged.runs())
        .isEqualTo(
            List.of(
                TRAINED.runs().get(0).from("monday"),
                TRAINED.runs().get(1).from("friday"),
                TRAINED.runs().get(2).from("friday")));
    assertThat(merged.command()).isEqualTo("first\nsecond");
    ReportFiles.write(folder.resolve("c"), merged);
    assertThat(ReportFiles.read(folder.resolve("c"))).isEqualTo(merged);
  }

  @Test
  void runsThatWereMergedBeforeKeepTheNamesOfBothMerges() throws IOException {
    ReportFiles.write(folder.resolve("a"), with(List.of(TRAINED.runs().get(0).from("x")), "first"));
    ReportFiles.write(folder.resolve("b"), TRAINED);

    RunsFile merged =
        ReportFiles.merge(
            new LinkedHashMap<>(Map.of("a", folder.resolve("a"), "b", folder.resolve("b"))));

    assertThat(merged.runs()).extracting(run -> run.source()).contains("a/x", "b");
  }

  @Test
  void aSingleFileStaysAsItIs() throws IOException {
    ReportFiles.write(folder.resolve("a"), TRAINED);

    assertThat(ReportFiles.merge(Map.of("a", folder.resolve("a")))).isEqualTo(TRAINED);
  }

  @Test
  void anotherProblemIsRefusedInOneLineThatNamesTheField() throws IOException {
    RunsFile.Problem harder = new RunsFile.Problem("logistic", 0.5, false, null, null);
    ReportFiles.write(folder.resolve("a"), TRAINED);
    ReportFiles.write(
        folder.resolve("b"), new RunsFile(null, null, harder, TRAINED.data(), TRAINED.runs()));

    assertThatThrownBy(
            () ->
                ReportFiles.merge(
                    new LinkedHashMap<>(
                        Map.of("a", folder.resolve("a"), "b", folder.resolve("b")))))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining("problem.lambda: expected ")
        .hasMessageContaining("0.01")
        .hasMessageContaining("0.5")
        .satisfies(e -> assertThat(e.getMessage()).doesNotContain("\n"));
  }

  @ParameterizedTest
  @CsvSource({"elastic net, 1.0", "scale, standard", "class weights, balanced", "layers, '4,3,2'"})
  void runsOfAnotherObjectiveAreRefused(String detail, String value) throws IOException {
    assertThatThrownBy(() -> mergedWith(Map.of("partition", "iid", detail, value)))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining("data." + detail + ": expected none as in ")
        .hasMessageContaining("got " + value);
  }

  @Test
  void anotherPartitionIsNoOtherObjective() throws IOException {
    assertThat(mergedWith(Map.of("partition", "by-label")).data().details()).isEmpty();
  }

  /** The trained runs merged with themselves on data with other details. */
  private RunsFile mergedWith(Map<String, String> details) throws IOException {
    RunsFile.Data data = TRAINED.data();
    RunsFile.Data other =
        new RunsFile.Data(
            data.name(), data.rows(), data.features(), data.nonzeros(), data.testRows(), details);
    ReportFiles.write(folder.resolve("a"), TRAINED);
    ReportFiles.write(
        folder.resolve("b"), new RunsFile(null, null, TRAINED.problem(), other, TRAINED.runs()));
    Map<String, Path> files = new LinkedHashMap<>();
    files.put("a", folder.resolve("a"));
    files.put("b", folder.resolve("b"));
    return ReportFiles.merge(files);
  }

  @Test
  void aMissingFileIsNamed() {
    assertThatThrownBy(() -> ReportFiles.read(folder.resolve("none.json")))
        .isInstanceOf(InvalidInputException.class)
        .hasMessage(folder.resolve("none.json") + ": no such file");
  }

  @Test
  void theTableHasOneRowPerTracePointAndModeFirst() throws IOException {
    ReportFiles.write(folder, TRAINED);

    List<String> lines = Files.readAllLines(folder.resolve("trace.csv"));

    assertThat(lines.get(0)).isEqualTo(TraceCsv.COLUMNS).startsWith("mode,");
    assertThat(lines).hasSize(1 + TRAINED.runs().stream().mapToInt(r -> r.trace().size()).sum());
    RunsFile.Point second = TRAINED.runs().get(0).trace().get(1);
    assertThat(lines.get(2))
        .isEqualTo(
            "sync,sgd,7,%s,%s,1,%s,,%d,,,,,a simulated straggler (three times slower),,,"
                .formatted(second.seconds(), second.epochs(), second.objective(), second.bytes()));
    assertThat(lines)
        .anyMatch(line -> line.startsWith("mllib,LogisticRegression,7,") && line.endsWith(",,,,"));
  }

  @Test
  void thePageEmbedsDataThatCannotEndItsScript() {
    String page = ReportFiles.html(TRAINED);

    assertThat(page).contains("generated \\u003c/script>\\u003cb>clicks").doesNotContain("{{");
    assertThat(page.split("</script>", -1)).hasSize(4);
    assertThat(page).doesNotContain("src=\"http").doesNotContain("href=\"http");
  }

  private static RunsFile with(List<RunsFile.Run> runs, String command) {
    return new RunsFile(command, TRAINED.environment(), TRAINED.problem(), TRAINED.data(), runs);
  }
}
