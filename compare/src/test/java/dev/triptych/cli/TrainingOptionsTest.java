package dev.triptych.cli;

import static dev.triptych.core.Arguments.check;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.core.InvalidInputException;
import dev.triptych.experiment.ComparisonKeys;
import dev.triptych.experiment.Experiment;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.settings.Key;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.settings.Settings;
import dev.triptych.ml.training.GossipRunner;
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

class TrainingOptionsTest {
  private static final Path RELEASE = Path.of("src/test/resources/released/35fa6eb3");

  private final StringWriter err = new StringWriter();

  @ParameterizedTest
  @ValueSource(
      strings = {"--classes 1", "--servers 2", "--wire float16", "--push-every 0", "--workers x"})
  void badValuesAreRejected(String flags) {
    assertThatThrownBy(() -> check(("train " + flags).split(" ")))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageStartingWith(flags.split(" ")[0]);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "train --mode bogus | --mode: unknown",
        "train --mode=sync,async | --mode: train performs",
        "train --modes bogus | --modes: unknown",
        "train --mode gossip --topology ring,star | --topology: train performs",
        "compare --topology ring,two-islands | gossip cannot reach consensus",
        "compare --delay-rule none,inverse --checkpoint-dir target/unused | --delay-rule: expected one value"
      })
  void aRefusalNamesTheOptionAsTyped(String command, String message) {
    CommandLineRun run = CommandLineRun.of(command.split(" "));

    assertThat(run.status()).isEqualTo(ExitStatus.BAD_INPUT);
    assertThat(run.err()).hasLineCount(1).startsWith("triptych: " + message);
  }

  @Test
  void classesAreAnOrdinaryOption() {
    assertThat(check("train", "--classes", "5").problem).hasFieldOrPropertyWithValue("classes", 5);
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
    Experiment experiment = check(command.split(" ")).experiment(null);
    assertThat(experiment.settings().get(ComparisonKeys.FOLLOWS_SLOTS)).isTrue();
    assertThat(experiment.workers()).isEqualTo(expected);
  }

  @Test
  void int8InAComparisonAppliesOnlyToAsync() {
    assertThat(GossipRunner.algorithm(check("compare", "--wire", "int8").settings()).inWords())
        .doesNotContainKey("wire");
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
    Settings gossip =
        check("train", "--mode=gossip", "--resume=" + RELEASE.resolve("gossip-libsvm"), flag)
            .settings();

    assertThat(gossip.all(Keys.GOSSIP_ALGORITHM)).containsExactly(algorithm);
    assertThat(gossip.get(Keys.TOPOLOGY)).isEqualTo(topology);
  }

  @Test
  void resumeTakesTheWorkersOfTheCheckpointUnlessTheyAreSet() {
    String resume = "--resume=" + RELEASE.resolve("async-bsp");

    assertThat(check("train", "--mode=async", resume).settings().get(Keys.WORKERS)).isEqualTo(2);
    assertThat(check("train", "--mode=async", resume, "--workers=3").settings().get(Keys.WORKERS))
        .isEqualTo(3);
  }

  @Test
  void everyParamAndAlgorithmOfAKeyExists() {
    assertThat(Keys.params())
        .extracting(Key::paramName)
        .allMatch(new LogisticRegression()::hasParam);
    assertThat(Keys.all())
        .extracting(Key::algorithm)
        .filteredOn(name -> !name.isEmpty() && !name.equals(Key.ROUNDS))
        .isSubsetOf(GossipAlgorithms.names());
  }

  @Test
  void theOptionsOfTheWireReachTheSettings() {
    Settings usual = check("train").settings();
    Settings set = check("train", "--wire=int8", "--kkt-filter", "--push-every=3").settings();
    List<Key<?>> keys = List.of(Keys.WIRE, Keys.KKT_FILTER, Keys.PUSH_EVERY);
    assertThat(keys).<Object>map(usual::get).containsExactly(ValueFormat.FLOAT64, false, 1);
    assertThat(keys).<Object>map(set::get).containsExactly(ValueFormat.INT8, true, 3);
  }

  @ParameterizedTest
  @CsvSource({
    "async, --consistency=asp, false",
    "async, --consistency=bsp, true",
    "async, --push-every=1, false",
    "async, --push-every=2, true",
    "async, --kkt-filter, true",
    "async, --shards=2, false",
    "sync, --partition=iid, false",
    "sync, --partition=by-label, true",
    "sync, --topology=ring, false",
    "async, --wire=int8, false",
    "async, --wire=float32, true",
    "gossip, --wire=float32, false",
    "gossip, --wire=float64, true",
    "sync, --aggregation=all-reduce, false",
    "sync, --aggregation=tree, false",
    "sync, --sync-algorithm=sgd, true",
    "gossip, --gossip-algorithm=dpsgd-atc, false",
    "gossip, --topology=one-peer-exponential, false",
    "gossip, --topology=ring, true",
    "gossip, --gossip-algorithm=gradient-tracking, true"
  })
  void onlyWhatReplicasCannotHonorRulesThemOut(String mode, String option, boolean conflicts) {
    assertThat(check("train", "--mode=" + mode, option).experiment(null).conflictWithReplicas())
        .isEqualTo(conflicts ? option.split("=")[0] : null);
  }

  @Test
  void theAlgorithmThatAFlexibleModelGetsAnywayKeepsItsReplicas() {
    Experiment experiment = check("train", "--problem=fm", "--sync-algorithm=sgd").experiment(null);
    assertThat(experiment.conflictWithReplicas()).isNull();
  }

  @Test
  void variationsLeaveTheExperimentUnchanged() {
    Experiment given =
        check("compare", "--workers=8", "--topology=ring", "--budget=1m").experiment(null);

    assertThat(given.ofSweep(2).budget()).hasSeconds(30);
    assertThat(given.real(2, Duration.ofSeconds(5)).settings().get(Keys.TOPOLOGY))
        .isEqualTo("exponential");
    assertThat(given.withOnlyStragglers(Map.of(1, 2.0)).stragglers().anySlow()).isTrue();

    assertThat(given.budget()).hasSeconds(60);
    assertThat(given.workers()).isEqualTo(8);
    assertThat(given.stragglers().anySlow()).isFalse();
    assertThat(given.settings().get(Keys.TOPOLOGY)).isEqualTo("ring");
    assertThat(given.savesModels()).isTrue();
  }

  private TrainingOptions check(String... args) {
    CommandLine root = Triptych.commandLine(args).setErr(new PrintWriter(err, true));
    TrainingOptions options =
        (TrainingOptions)
            root.parseArgs(args).subcommand().commandSpec().mixins().get("options").userObject();
    Settings unused = options.settings();
    return options;
  }
}
