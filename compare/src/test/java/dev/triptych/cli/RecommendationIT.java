package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.datasets.SyntheticSpec;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.report.ReportFiles;
import dev.triptych.report.RunsFile;
import dev.triptych.report.RunsFile.Recipe;
import dev.triptych.report.Verdict;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.param.Param;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows the commands and estimator params that a comparison prints. */
@Timeout(300)
class RecommendationIT {
  private static final String DATA = "synthetic:clicklog,rows=3000,features=600,nonzeros=8,test=0";

  @TempDir Path folder;

  private RunsFile run(String name, String command) {
    Path out = folder.resolve(name);
    CommandLineRun run =
        CommandLineRun.of(
            command.replace("bin/triptych ", "").split(" "), "--no-weights", "--out=" + out);
    assertThat(run.status()).as(command + run.err()).isZero();
    return ReportFiles.read(out);
  }

  @Test
  @Tag("slow")
  void thePrintedCommandAndParamsRepeatTheTimedStepsAndConverge() {
    RunsFile compared =
        run(
            "compared",
            "compare --data "
                + DATA
                + " --lambda 1e-3 --modes sync,gossip --seeds 1 --no-control --best-effort-only --pace 1ms");
    double level = Verdict.of(compared).level().objective();
    double finest = Verdict.of(compared).levels().get(2).objective();

    for (RunsFile.Run timed : compared.runs()) {
      assertThat(timed.recipe().command()).doesNotContain("--pace");
      String name = "trained" + compared.runs().indexOf(timed);
      assertThat(run(name + "-whole", timed.recipe().command()).runs().get(0).finalObjective())
          .isLessThanOrEqualTo(finest);
      // A target gives the trace of the timed run.
      RunsFile.Run trained =
          run(name, timed.recipe().command() + " --epochs 200 --snapshots 60 --target " + level)
              .runs()
              .get(0);
      RunsFile.Point end =
          trained.trace().stream()
              .filter(point -> point.objective() <= level)
              .findFirst()
              .orElseThrow();
      assertThat(timed.trace())
          .filteredOn(point -> point.updates() == end.updates())
          .singleElement()
          .satisfies(
              point -> assertThat(point.objective()).isCloseTo(end.objective(), within(1e-9)));
      assertThat(fit(timed.recipe().estimator()))
          .as(timed.recipe().estimator())
          .isLessThanOrEqualTo(finest);
    }
  }

  /** Applies the params of a Python constructor call, and returns the final objective. */
  private static double fit(String call) {
    LogisticRegression estimator = new LogisticRegression();
    Matcher param = Pattern.compile("(\\w+)=([^,)]+)").matcher(call);
    while (param.find()) {
      Param<Object> named = estimator.getParam(param.group(1));
      String value = param.group(2).replace("False", "false");
      estimator.set(
          named, named.name().equals("epochs") ? Double.valueOf(value) : named.jsonDecode(value));
    }
    ExampleBlock block = SyntheticSpec.parse(DATA).generator().rows(0, 3000);
    List<Row> rows = new ArrayList<>();
    for (int r = 0; r < block.numRows(); r++) {
      double[] x = new double[600];
      block.addRow(r, 1, x);
      rows.add(RowFactory.create((block.label(r) + 1) / 2, Vectors.dense(x).toSparse()));
    }
    StructType schema =
        new StructType().add("label", "double").add("features", SQLDataTypes.VectorType());
    double[] history =
        estimator
            .fit(SparkSessions.local().createDataFrame(rows, schema))
            .summary()
            .objectiveHistory();
    return history[history.length - 1];
  }

  @Test
  void eachCommandHasOnlyTheOptionsOfItsMode() throws IOException {
    Path config =
        Files.writeString(
            folder.resolve("a.yaml"),
            "intercept: true\nconf: [a.password=hunter2]\nconsistency: ssp\nstaleness: 2\n");
    List<Recipe> recipes =
        run(
                "options",
                "simulate --no-calibrate --data "
                    + DATA
                    + " --config "
                    + config
                    + " --epochs 0.1 --modes async,gossip --wire int8"
                    + " --gossip-algorithm choco,ad-psgd --gossip-compression sign --mixing symmetrized")
            .runs()
            .stream()
            .map(RunsFile.Run::recipe)
            .toList();

    assertThat(recipes.get(0).command())
        .contains("--wire int8", "--staleness 2", "--intercept", "a.password=(hidden)")
        .doesNotContain("--mixing", "--config");
    assertThat(recipes.get(0).estimator())
        .contains("fitIntercept=True", "consistency=\"ssp\", staleness=2");
    assertThat(recipes.get(0).commandLineOnly()).containsExactly("--wire");
    assertThat(recipes.get(1).command())
        .contains("--gossip-compression sign", "--mixing symmetrized")
        .doesNotContain("--wire", "--staleness");
    assertThat(recipes.get(2).command())
        .contains("--gossip-algorithm ad-psgd")
        .doesNotContain("compression", "--mixing");
  }
}
