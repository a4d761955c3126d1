package dev.triptych.cli;

import static dev.triptych.cli.LearnerFolders.batch;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.ml.history.Version.LearnedBatch;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code report} on the folders of incremental learners. */
class ReportCommandTest {
  private static final String RUNS = "src/test/resources/released/7490f2df/runs.json";

  @TempDir Path folder;
  private int reports;

  @Test
  void ranksByTheRowWeightedLossOfTheBatchesThatAllScored() throws IOException {
    // The other learner would win without the weights, and also with batch 5 or 9.
    String a =
        learner("a", batch(1, 9, null), batch(9, 900, 5.0), batch(7, 10, 0.9), batch(3, 90, 0.1));
    String b =
        learner("b", batch(9, 900, null), batch(3, 90, 0.3), batch(7, 10, 0.2), batch(5, 900, 0.0));
    assertThat(report(b, "fading=" + a).out())
        .startsWith("fading has the lowest mean log loss: 0.18 over 2 shared batches.");
    assertThat(written("history.csv").lines())
        .hasSize(9)
        .startsWith("learner,batchId,rows,newFeatures,loss,seconds", "b,9,900,3,,0.5")
        .endsWith("fading,3,90,3,0.1,0.5");
    assertThat(written("report.html")).containsOnlyOnce("\"isBest\":true");
  }

  @Test
  void namesNoWinnerWithoutTheSameBatches() throws IOException {
    String a = scored("a", 0.5);
    assertThat(report(a, learner("later", batch(2, 10, null), batch(3, 10, 0.1))).out())
        .startsWith("No ranking: the learners share no scored batch.");
    assertThat(report(a, learner("other", batch(1, 10, null), batch(2, 11, 0.1))).out())
        .startsWith("No ranking: the learners got different rows in batch 2.");
    assertThat(written("report.html")).doesNotContain("\"isBest\":true");
  }

  @Test
  void describesASingleLearner() {
    assertThat(report(scored("a", 0.5)).out())
        .startsWith("a, the only learner, has a mean log loss of 0.5 over 1 batch.");
    assertThat(report(learner("new", batch(1, 10, null))).out())
        .startsWith("new has not scored a batch yet.");
    assertThat(
            report(
                    LearnerFolders.write(
                        folder.resolve("r"), "mean squared error", batch(1, 10, 2.5)))
                .out())
        .startsWith("r, the only learner, has a mean squared error of 2.5 over 1 batch.");
  }

  @Test
  void equalLossesTieAndThoseThatAreNotFiniteLose() {
    assertThat(report(scored("nan", Double.NaN), scored("a", 0.5), scored("b", 0.5 + 1e-9)).out())
        .startsWith("a and b tie for the lowest mean log loss: 0.5 over 1 shared batch.");
  }

  @Test
  void labelsStayText() throws IOException {
    report("@x,\"%s</script>{{data}}=" + scored("a", 0.5));
    assertThat(written("history.csv")).contains("\n\"'@x,\"\"%s</script>{{data}}\",1,");
    assertThat(written("report.html"))
        .contains("%s\\u003c/script>{{data}}, the only")
        .doesNotContain("%s</script>");
  }

  @Test
  void readsAUrlAndShowsNoPassword() throws IOException {
    String path = scored("day=1", 0.5);
    Map<String, String> settings =
        Map.of(
            "spark.hadoop.fs.mock.impl",
            MockFileSystem.class.getName(),
            "spark.hadoop.fs.mock.impl.disable.cache",
            "true");
    settings.forEach(System::setProperty);
    try {
      String url = "mock://ann:hunter2@store";
      assertThat(report(url + path, "see " + url + "=" + url + path).out())
          .startsWith("day=1 and see mock://ann:(hidden)@store tie");
      assertThat(written("report.html") + written("history.csv")).doesNotContain("hunter2");
      assertRefused("mock://ann:(hidden)@store" + folder + ": no batch", url + folder);
    } finally {
      settings.keySet().forEach(System::clearProperty);
    }
  }

  @Test
  void refusesWhatCannotBeCompared() {
    String a = scored("a", 0.5);
    String svm = LearnerFolders.write(folder.resolve("svm"), "hinge loss", batch(1, 10, null));
    assertRefused("a measures log loss, but svm measures hinge loss", a, svm);
    assertRefused("no learner in " + RUNS + "; give either", a, RUNS);
    assertThat(report(RUNS).status()).isZero();
  }

  @Test
  void refusesADamagedFolder() throws IOException {
    String a = scored("a", 0.5);
    Files.writeString(Path.of(a, "version-0000000001"), "not a version of a learner");
    assertRefused("version-0000000001 is damaged", a);
  }

  private void assertRefused(String message, String... paths) {
    CommandLineRun run = report(paths);
    assertThat(run.status()).as(run.err()).isEqualTo(2);
    assertThat(run.err()).hasLineCount(1).contains(message);
    assertThat(out()).doesNotExist();
  }

  private String scored(String name, double loss) {
    return learner(name, batch(1, 10, null), batch(2, 10, loss));
  }

  private String learner(String name, LearnedBatch... history) {
    return LearnerFolders.write(folder.resolve(name), "log loss", history);
  }

  private CommandLineRun report(String... paths) {
    reports++;
    return CommandLineRun.of(new String[] {"report", "--out", out().toString()}, paths);
  }

  private Path out() {
    return folder.resolve("out" + reports);
  }

  private String written(String name) throws IOException {
    return Files.readString(out().resolve(name));
  }

  /** The local disk under a URL with a password. */
  public static final class MockFileSystem extends RawLocalFileSystem {
    @Override
    public URI getUri() {
      return URI.create("mock://ann:hunter2@store");
    }
  }
}
