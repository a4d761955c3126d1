package dev.triptych.cli;

import static dev.triptych.core.Arguments.check;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.core.InvalidInputException;
import dev.triptych.experiment.GossipOptions;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class TrainingOptionsTest {
  private static final Path RELEASE = Path.of("src/test/resources/released/35fa6eb3");

  private final StringWriter err = new StringWriter();

  @ParameterizedTest
  @ValueSource(strings = {"--classes 1", "--servers 2"})
  void badValuesAreRejected(String flags) {
    assertThatThrownBy(() -> check(("train " + flags).split(" ")))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageStartingWith(flags.split(" ")[0]);
  }

  @Test
  void classesAreAnOrdinaryOption() {
    assertThat(check("train", "--classes", "5").problem.classes).isEqualTo(5);
    assertThat(err.toString()).isEmpty();
    assertThat(CommandLineRun.of("train", "--help-all").out()).contains("--classes");
  }

  @ParameterizedTest
  @CsvSource({
    "train --batch=8, 2",
    "compare --epochs=1, 2",
    "compare --slow-worker=1:10x, 2",
    "compare --slow-worker=3:10x, 4",
    "train --sync-algorithm=sgd --aggregation=all-reduce --backup-workers=2, 3",
    "train --mode=gossip --topology=torus:2x2, 4"
  })
  void theFewestWorkersFollowFromTheOptions(String command, int expected) {
    var run = check(command.split(" ")).experiment(null).run();

    assertThat(run.followsSlots).isTrue();
    assertThat(run.workers).isEqualTo(expected);
  }

  @Test
  void int8InAComparisonAppliesOnlyToAsync() {
    assertThat(check("compare", "--wire", "int8").gossip.wire).isEqualTo(ValueFormat.FLOAT64);
    assertThat(err.toString()).containsOnlyOnce("--wire int8 applies only to async");
  }

  @ParameterizedTest
  @CsvSource({
    "--seed=1, dpsgd, ring",
    "--topology=exponential, dpsgd, exponential",
    "--gossip-algorithm=gradient-tracking, gradient-tracking, exponential"
  })
  void resumeRestoresFormerGossipDefaultsUnlessOverridden(
      String flag, String algorithm, String topology) {
    GossipOptions gossip =
        check("train", "--mode=gossip", "--resume=" + RELEASE.resolve("gossip-libsvm"), flag)
            .gossip;

    assertThat(gossip.algorithmNames).containsExactly(algorithm);
    assertThat(gossip.topology).isEqualTo(topology);
  }

  @Test
  void resumeTakesTheWorkersOfTheCheckpointUnlessTheyAreSet() {
    String resume = "--resume=" + RELEASE.resolve("async-bsp");

    assertThat(check("train", "--mode=async", resume).run.workers).isEqualTo(2);
    assertThat(check("train", "--mode=async", resume, "--workers=3").run.workers).isEqualTo(3);
  }

  private TrainingOptions check(String... args) {
    CommandLine root = Triptych.commandLine(args).setErr(new PrintWriter(err, true));
    TrainingOptions options =
        (TrainingOptions)
            root.parseArgs(args).subcommand().commandSpec().mixins().get("options").userObject();
    options.check();
    return options;
  }
}
