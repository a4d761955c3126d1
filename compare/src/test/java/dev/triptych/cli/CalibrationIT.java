package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.fasterxml.jackson.databind.JsonNode;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.virtual.Calibration;
import dev.triptych.core.virtual.Calibration.Correction;
import dev.triptych.core.virtual.Costs;
import dev.triptych.report.ReportFiles;
import dev.triptych.report.RunsFile;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The simulator's costs follow real runs of the user's problem. */
@Timeout(180)
@Tag("slow")
class CalibrationIT {
  private static final Path FIXTURE = Path.of("src/test/resources/costs-2/costs.yaml");
  private static final int FEATURES = 200;
  private static final String DATA =
      "--data synthetic:clicklog,rows=4000,nonzeros=10,test=0,features=" + FEATURES;
  private static final String STEPS = " --sync-algorithm sgd --aggregation all-reduce --batch 50";
  private static final Costs GENERAL = Measurement.USUAL.with(new Costs.Network(1e-6, 1e11, 1));
  private static final Costs PLANTED =
      GENERAL.calibrated(
          new Calibration(
              FEATURES,
              Map.of(
                  Calibration.sync("all-reduce"),
                  new Correction(300, 4, 0, 0),
                  Calibration.ASYNC,
                  new Correction(200, 0.5, 0, 0),
                  Calibration.GOSSIP,
                  new Correction(500, 3, 0, 0))));

  @TempDir Path folder;
  private int numCommands;

  @Test
  void costsFromTwoWorkersPredictEightWithAStraggler() throws IOException {
    Calibration found = calibrate(simulate(PLANTED, DATA + STEPS + " --workers 2 --epochs 2"), 2);
    String other = DATA + STEPS + " --workers 8 --epochs 2 --slow-worker 1:3x --no-control";

    RunsFile truth = simulate(PLANTED, other);
    RunsFile predicted = simulate(GENERAL.calibrated(found), other);
    RunsFile uncalibrated = simulate(GENERAL, other);

    assertThat(truth.runs()).hasSize(3);
    for (int i = 0; i < truth.runs().size(); i++) {
      double seconds = truth.runs().get(i).trainSeconds();
      assertThat(predicted.runs().get(i).trainSeconds())
          .as(truth.runs().get(i).mode())
          .isCloseTo(seconds, withinPercentage(15));
      assertThat(Math.abs(uncalibrated.runs().get(i).trainSeconds() / seconds - 1))
          .isGreaterThan(0.15);
    }
  }

  @Test
  void theStartCountsOnceAndAStragglerSlowsOnlyGradients() throws IOException {
    Costs costs =
        new Costs(
            new Costs.Compute(1, 0, GENERAL.compute().scatter()),
            new Costs.Software(0, 0, 0, 0, 0, 0),
            new Costs.Network(0, 1e15, 1),
            new Calibration(
                FEATURES, Map.of(Calibration.sync("all-reduce"), new Correction(2, 1, 7, 1000))));
    String options = " --modes sync --workers 2 --epochs 1 --slow-worker 1:3x --no-control";

    RunsFile file = simulate(costs, DATA + STEPS + options);

    assertThat(file.runs().get(0).trainSeconds())
        .isCloseTo(1000 + 40 * (3 * 2 + 7), withinPercentage(1e-3));
  }

  @Test
  void workersThatShareCoresCalibrateNothing() throws IOException {
    RunsFile file = simulate(PLANTED, DATA + STEPS + " --modes sync --workers 4 --epochs 0.2");

    assertThat(calibrate(file, 2)).isNull();
    assertThat(calibrate(file, 4)).isNotNull();
  }

  @Test
  void theCalibrationOfAnotherProblemIsIgnored() throws IOException {
    String other = DATA + "0" + STEPS + " --modes gossip --workers 2 --epochs 0.2";

    assertThat(simulate(PLANTED, other).runs().get(0).trainSeconds())
        .isEqualTo(simulate(GENERAL, other).runs().get(0).trainSeconds());
  }

  @Test
  void theReportSaysIfWorkersShareAHost() throws IOException {
    Costs shared = GENERAL.with(new Costs.Network(0.005, 1.25e7, 2));

    RunsFile file = simulate(shared, DATA + STEPS + " --modes sync --workers 2 --epochs 0.2");

    assertThat(file.environment().master()).endsWith("100 Mbit/s and 5 ms, 2 per host");
  }

  @Test
  void theFirstCalibratedFileKeepsEveryValue() {
    Costs costs = CostsFile.read(FIXTURE);

    assertThat(costs.calibrated(null)).isEqualTo(Measurement.USUAL);
    assertThat(costs.calibration())
        .isEqualTo(
            new Calibration(
                2000,
                Map.of(
                    "async", new Correction(24.4, 1, 0, 2.66e-3),
                    "gossip", new Correction(18.5, 1, 3.38e-4, 1.87e-2),
                    "sync-all-reduce", new Correction(87.9, 1, 0, 0.253),
                    "sync-tree", new Correction(87.9, 1, 0, 0.253))));
  }

  @Test
  void theFirstFileWithReplicasKeepsItsCalibration() {
    assertThat(CostsFile.read(Path.of("src/test/resources/costs-3/costs.yaml")).calibration())
        .isEqualTo(
            new Calibration(
                220_001,
                Map.of(
                    "async-replicas", new Correction(12, 1, 0, 0),
                    "gossip-replicas", new Correction(3.98, 1, 0, 0),
                    "sync-all-reduce-replicas", new Correction(4.75, 1, 0.0288, 0))));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "async: | asink: | calibration: expected weights or one of sync-tree, ",
        "gradient: 2.44e+01 | gradient: -1 | async.gradient: expected a factor, not negative",
        "step: 3.38e-04 | step: fast | gossip.step: expected a number",
        "weights: 2000 | weights: | calibration.weights: expected a number",
      })
  void aWrongFieldIsNamed(String right, String wrong, String expected) throws IOException {
    Path file =
        Files.writeString(
            folder.resolve("costs.yaml"), Files.readString(FIXTURE).replace(right, wrong));

    CommandLineRun run = CommandLineRun.of("simulate", "--costs", file.toString());

    assertThat(run.status()).isEqualTo(ExitStatus.BAD_INPUT);
    assertThat(run.err()).hasLineCount(1).contains("costs.yaml: " + expected);
  }

  @Test
  void aFactorizationMachineIsSimulatedWithItsDefaultPlan() throws IOException {
    Path out =
        run(
            "simulate --no-calibrate --no-control --problem fm --data synthetic:interactions,rows=6000 --workers 4 --aggregation all-reduce");

    JsonNode file = CommandLineRun.runs(out);
    assertThat(file.at("/verdict/headline").asText()).contains("held-out loss");
    assertThat(CommandLineRun.run(out, "sync").at("/settings/sync-algorithm").asText())
        .isEqualTo("sgd");
  }

  @Test
  @Tag("extended")
  void theDefaultCalibratesAndItsCostsRepeatTheSimulation() throws IOException {
    String command = "simulate " + DATA + " --workers 9 --topology torus --no-control";

    Path first = run(command);
    Path second = run(command + " --costs " + first.resolve(CostsFile.NAME));

    assertThat(CostsFile.read(first.resolve(CostsFile.NAME)).calibration().plans())
        .containsOnlyKeys("sync-tree", "sync-all-reduce", "async", "gossip");
    for (String mode : new String[] {"sync", "async", "gossip"}) {
      assertThat(CommandLineRun.run(second, mode).get("trace"))
          .isEqualTo(CommandLineRun.run(first, mode).get("trace"));
    }
  }

  /** Takes simulated runs for real ones on so many cores. */
  private static @Nullable Calibration calibrate(RunsFile file, int cores) {
    RunsFile real =
        new RunsFile(
            null,
            new RunsFile.Environment("test", cores),
            file.problem(),
            file.data(),
            file.runs());
    return new Calibrator(real, new LinearModel(new LogisticLoss(), FEATURES, false), GENERAL, true)
        .calibration();
  }

  private RunsFile simulate(Costs costs, String options) throws IOException {
    Path file = Files.writeString(folder.resolve("costs.yaml"), CostsFile.text(costs, "a test"));
    Path out = run("simulate --snapshots 4 --costs " + file + " " + options);
    return ReportFiles.read(out);
  }

  private Path run(String command) {
    SparkSessions.local(); // The command reuses this session.
    Path out = folder.resolve("out-" + numCommands++);
    CommandLineRun run = CommandLineRun.of((command + " --out " + out).split(" "));
    assertThat(run.status()).as(run.err()).isZero();
    return out;
  }
}
