package dev.triptych.cli;

import static dev.triptych.core.Arguments.check;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.core.InvalidInputException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class DeprecatedOptionsTest {
  private static final Path RELEASE = Path.of("src/test/resources/released/35fa6eb3");

  private final StringWriter err = new StringWriter();
  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void flagsTakeEffectOrSayThatTheyHaveNone(boolean fromFile) throws IOException {
    String flags =
        "--classes=5 --exchange-precision=float32 --progress-interval=2s --servers=3"
            + " --compression=zstd --sparsify=top-k:0.1 --record-order=a --replay-order=b";
    Path file =
        Files.writeString(
            folder.resolve("a.yaml"),
            flags.replace(" ", "\n").replace("--", "").replace("=", ": "));

    TrainingOptions options =
        fromFile
            ? check("compare", "--config", file.toString())
            : check(("compare " + flags).split(" "));
    options.check();

    var async = options.async.spec();
    assertThat(async.placement().shards()).isEqualTo(3);
    assertThat(async.progressInterval()).hasSeconds(2);
    assertThat(options.problem.classes).isEqualTo(5);
    assertThat(options.gossip.wire()).isEqualTo(ValueFormat.FLOAT32);
    assertThat(options.async.wire).isEqualTo(ValueFormat.FLOAT64);
    assertThat(err.toString().lines())
        .hasSize(8)
        .allMatch(line -> line.contains("is deprecated"))
        .filteredOn(line -> line.contains("has no effect"))
        .hasSize(4);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--classes 1",
        "--exchange-precision int8",
        "--progress-interval 0s",
        "--servers 0",
        "--servers 2 --shards 3"
      })
  void badValuesAreRejected(String flags) {
    assertThatThrownBy(() -> check(("train " + flags).split(" ")))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageStartingWith(flags.split(" ")[0]);
  }

  @Test
  void int8InAComparisonAppliesOnlyToAsync() {
    assertThat(check("compare", "--wire", "int8").gossip.wire()).isEqualTo(ValueFormat.FLOAT64);
  }

  @Test
  void helpOmitsThem() {
    assertThat(CommandLineRun.of("train", "--help-all").out())
        .contains("--wire")
        .doesNotContain(
            "--classes",
            "--exchange",
            "--progress",
            "--compression",
            "--sparsify",
            "--record",
            "--replay");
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

  @Test
  @Tag("slow")
  void trainingCommandsOfTheFirstReadmeAreAccepted() throws IOException {
    assertThat(Files.readAllLines(RELEASE.resolve("commands.txt")))
        .filteredOn(line -> line.matches("(train|compare).*"))
        .isNotEmpty()
        .allSatisfy(
            line -> assertThatCode(() -> check(line.split(" "))).doesNotThrowAnyException());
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
