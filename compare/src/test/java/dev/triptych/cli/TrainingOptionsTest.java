package dev.triptych.cli;

import static dev.triptych.core.Arguments.check;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.core.InvalidInputException;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.GossipOptions;
import dev.triptych.experiment.Scope;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.ml.classification.LogisticRegression;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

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

  @Test
  void everyOptionOfAModeHasAScopeWhoseParamAndAlgorithmExist() {
    TrainingOptions options = check("compare");
    Map<String, Scope> scopes = CommandText.scopes(options.spec);

    for (Object group : List.of(options.sync, options.async, options.gossip)) {
      assertThat(CommandSpec.forAnnotatedObject(group).optionsMap().keySet())
          .filteredOn(name -> !name.equals("--no-refinement"))
          .isSubsetOf(scopes.keySet());
    }
    assertThat(scopes.values())
        .extracting(Scope::param)
        .allMatch(param -> param.isEmpty() || new LogisticRegression().hasParam(param));
    assertThat(scopes.values())
        .extracting(Scope::algorithm)
        .filteredOn(name -> !name.isEmpty() && !name.equals(Scope.ROUNDS))
        .isSubsetOf(GossipAlgorithms.names());
  }

  @Test
  void variationsLeaveTheExperimentUnchanged() {
    Experiment given =
        check("compare", "--workers=8", "--topology=ring", "--budget=1m").experiment(null);

    assertThat(given.ofSweep(2).budget()).hasSeconds(30);
    assertThat(given.real(2, Duration.ofSeconds(5)).gossip().topology).isEqualTo("exponential");
    assertThat(given.withOnlyStragglers(Map.of(1, 2.0)).run().stragglers.anySlow()).isTrue();

    assertThat(given.budget()).hasSeconds(60);
    assertThat(given.run().workers).isEqualTo(8);
    assertThat(given.run().stragglers.anySlow()).isFalse();
    assertThat(given.gossip().topology).isEqualTo("ring");
    assertThat(given.savesModels()).isTrue();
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
