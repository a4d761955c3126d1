package dev.triptych.report;

import static dev.triptych.report.HandMade.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.report.RunsFile.Problem;
import dev.triptych.report.RunsFile.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Levels lie between the best constant and the optimum. The runs start at 1 and end at 0.1. */
class ConstantLevelTest {
  private static final String NOTE = "A constant prediction reaches this level too.";

  private static RunsFile file(
      boolean intercept, @Nullable Double optimum, @Nullable Double constant, HandMade run) {
    RunsFile plain = HandMade.file(null, optimum, run);
    return new RunsFile(
        null,
        null,
        new Problem("logistic", 0, intercept, null, optimum, constant, constant),
        plain.data(),
        plain.runs());
  }

  private static double level(RunsFile file) {
    return Objects.requireNonNull(Verdict.of(file).level()).value();
  }

  @ParameterizedTest
  @CsvSource({
    "true, 0.1, 0.105, 0.10005",
    "true, , 0.105, 0.10005",
    "true, 0.1, 0.5, 0.104",
    "false, 0.1, 0.105, 0.10005",
    "false, 0.1, 0.5, 0.109",
    "false, 0.1, 0.05, 0.109",
    "true, 0.1, 0.1, 0.109",
    "true, 0.1, , 0.109"
  })
  void theObjectiveIsMeasuredFromTheConstant(
      boolean intercept, @Nullable Double optimum, @Nullable Double constant, double level) {
    RunsFile file = file(intercept, optimum, constant, run("sync", 1, .2, .1));

    assertThat(level(file)).isCloseTo(level, within(1e-12));
    assertThat(Verdict.of(file).notes().contains(NOTE))
        .isEqualTo(constant != null && constant <= 0.1);
  }

  @Test
  void aHeldOutLevelBeatsTheConstant() {
    HandMade run = run("sync", 1, .2, .1).heldOut(.2, .1).setting(Run.RANKED_BY, Run.NEAR_BEST);

    assertThat(level(file(false, null, .11, run))).isCloseTo(.1003, within(1e-12));
    assertThat(level(file(false, null, null, run))).isCloseTo(.12, within(1e-12));
  }

  @Test
  void mergingWithAnOlderFileKeepsItsLevels(@TempDir Path folder) throws IOException {
    Path older =
        Files.writeString(
            folder.resolve("older"),
            ReportFiles.json(file(true, .1, null, run("sync", 1, .2, .108))));
    Path newer =
        Files.writeString(
            folder.resolve("newer"),
            ReportFiles.json(file(true, .1, .105, run("async", 1, .2, .1))));

    assertThat(level(ReportFiles.merge(Map.of("a", older, "b", newer))))
        .isCloseTo(.109, within(1e-12));
    assertThat(level(ReportFiles.merge(Map.of("a", newer, "b", newer))))
        .isCloseTo(.10005, within(1e-12));
  }

  @ParameterizedTest
  @CsvSource({"released/35fa6eb3", "released/7490f2df", "runs-schema-3"})
  void aStoredFileKeepsItsScale(String folder) {
    RunsFile file = ReportFiles.read(Path.of("src/test/resources", folder));

    assertThat(Objects.requireNonNull(Verdict.of(file).way()).start())
        .isCloseTo(
            file.schema() < 3
                ? file.runs().get(0).trace().get(0).objective()
                : -0.01 * Math.log(0.01) - 0.99 * Math.log(0.99),
            within(1e-9));
  }
}
