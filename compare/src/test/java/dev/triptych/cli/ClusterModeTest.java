package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** In cluster mode, results in the driver's working folder would be lost. */
class ClusterModeTest {
  private static final String DATA = " --data synthetic:gaussian,rows=50,features=2";
  private static final String CLUSTER = " --conf spark.submit.deployMode=cluster";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "train" + DATA + CLUSTER,
        "train --out target/lost" + DATA + " --conf spark.kubernetes.submitInDriver=true",
        "compare --no-weights --out target/lost" + DATA + CLUSTER,
        "predict --model model --data rows.csv --out target/lost.csv" + CLUSTER,
        "recommend --model model --out target/lost.csv" + CLUSTER,
        "measure" + CLUSTER,
        "datasets generate gaussian,rows=50 --out target/lost" + CLUSTER
      })
  void aDefaultOrRelativeOutIsRefusedBeforeSparkStarts(String line) {
    CommandLineRun run = CommandLineRun.of(line.split(" ", -1), "--master", "none");
    assertThat(run.status()).isEqualTo(ExitStatus.BAD_INPUT);
    assertThat(run.err()).hasLineCount(1).contains("--out: ", "in cluster mode");
  }

  @Test
  void anAbsolutePathMayBeASharedMount(@TempDir Path mount) throws IOException {
    SparkConf conf = new SparkConf().set("spark.submit.deployMode", "cluster");
    try (ResultFolder folder = ResultFolder.claim(mount.toString(), conf)) {
      assertThat(folder.local()).isEqualTo(mount);
    }
  }
}
