package dev.triptych.ml.sweep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.ml.ModeParams;
import dev.triptych.ml.RunSummary;
import dev.triptych.ml.sweep.Problem.Flaw;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.fs.FileUtil;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Model;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A checkpoint of flawed data resumes under the rules that it was planned with. */
@Tag("slow")
class FlawedCheckpointsIT {
  private static final Map<String, Problem> PROBLEMS =
      Map.of(
          "huge", problem(Subject.FM_REGRESSOR, 1200, 0, 0, Flaw.ONE_HUGE_VALUE),
          "tripled", problem(Subject.FM_REGRESSOR, 400, 0, 0, Flaw.TRIPLED),
          "rare", problem(Subject.FM_CLASSIFIER, 1200, 0, -5, Flaw.NONE),
          "small", problem(Subject.FM_REGRESSOR, 200, 0, 0, Flaw.NONE),
          "stars", problem(Subject.ALS, 1200, 20, 0, Flaw.ONE_HUGE_VALUE),
          "few-stars", problem(Subject.ALS, 400, 20, 0, Flaw.NONE));

  private static Problem problem(
      Subject subject, int numRows, int numLevels, double intercept, Flaw flaw) {
    return new Problem(1, subject, numRows, numLevels, 4, false, false, 0, 1, intercept, 0.5, flaw);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0fcf3a29", "robust-plans"})
  void aResumedRunEndsAsItsWriterDid(String writer, @TempDir Path folder) throws IOException {
    FileUtil.unZip(
        new File("src/test/resources/checkpoints/" + writer + "/flawed.zip"), folder.toFile());

    for (String name : PROBLEMS.keySet()) {
      Estimator<?> estimator = estimator(name);
      ((ModeParams<?>) estimator).setResumeFrom(folder.resolve(name).toString());
      RunSummary summary = fit(estimator, name);

      double written = Double.parseDouble(Files.readString(folder.resolve(name + ".txt")));
      assertThat(summary.run().settings()).as(name).containsEntry("resumed", "yes");
      assertThat(summary.run().finalObjective()).as(name).isCloseTo(written, withinPercentage(0.1));
    }
  }

  private static Estimator<?> estimator(String name) {
    Estimator<?> estimator = PROBLEMS.get(name).subject().estimator("sync", 4);
    estimator.set("maxIter", 5);
    return estimator;
  }

  private static RunSummary fit(Estimator<?> estimator, String name) {
    Problem problem = PROBLEMS.get(name);
    List<Problem.Example> rows = problem.generate().training();
    Model<?> model = estimator.fit(problem.subject().table(rows));
    return RunSummary.of(model);
  }

  /** Writes the files of a fixture into a folder. */
  public static void main(String[] args) throws IOException {
    for (String name : PROBLEMS.keySet()) {
      Estimator<?> estimator = estimator(name);
      ((ModeParams<?>) estimator).setCheckpointDir(args[0] + "/" + name);
      ((ModeParams<?>) estimator).setCheckpointSeconds(1e-9);
      double objective = fit(estimator, name).run().finalObjective();
      Files.writeString(Path.of(args[0], name + ".txt"), String.valueOf(objective));
    }
    System.exit(0);
  }
}
