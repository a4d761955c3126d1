package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Plants one cause in real runs, much larger than the noise of a busy machine. */
@Tag("extended")
@Timeout(180)
class RealCauseIT {
  private static final String CLICKS =
      "--data synthetic:clicklog,rows=8000,features=600,nonzeros=10,test=0 --lambda 1e-3 ";

  @TempDir Path folder;

  @Test
  void optimizer() throws IOException {
    assertThat(reason(CLICKS + "--modes sync,gossip --pace 100ms --batch 4000 --local-passes 0"))
        .contains("needed more passes", "The optimizer decided this", "sync ran L-BFGS");
  }

  @Test
  void warmStart() throws IOException {
    assertThat(reason(CLICKS + "--modes sync,gossip --pace 100ms --best-effort-only"))
        .containsPattern("sync reached .* during the warm start, before any L-BFGS step")
        .doesNotContain("The optimizer decided");
  }

  @Test
  void straggler() throws IOException {
    String slow = "--workers 8 --pace 100ms --slow-worker 3:30x --best-effort-only";

    assertThat(reason(CLICKS + "--modes async,gossip " + slow))
        .containsPattern("gossip .* because of waiting for other workers");
  }

  @Test
  void latency() throws IOException {
    // A client looks up a local server's secret by its port, which the proxy hides.
    try (ServerProcess server = ServerProcess.start("--conf", "spark.authenticate=false");
        DelayingProxy link = new DelayingProxy(server.place().port(), Duration.ofMillis(20))) {
      assertThat(
              reason(
                  CLICKS + "--modes async,gossip --best-effort-only --servers " + link.address()))
          .containsPattern("async .* because of communication");
    }
  }

  @Test
  void scheduling() throws IOException {
    String jobs = "--sync-algorithm sgd --aggregation tree --batch 50 --best-effort-only";

    assertThat(reason(CLICKS + "--modes sync,gossip " + jobs))
        .containsPattern("sync .* because of scheduling Spark tasks");
  }

  @Test
  void overfitting() throws IOException {
    String rare = "--data synthetic:clicklog,rows=4000,features=20000,nonzeros=40,test=0";

    assertThat(
            reason(
                rare
                    + " --lambda 1e-6 --validation 0.3 --modes sync,async --local-passes 0 --best-effort-only"))
        .contains("async did not get there because it overfit");
  }

  private String reason(String options) throws IOException {
    SparkSessions.local(); // The command reuses this session.
    Path out = folder.resolve("out");
    String command =
        "compare --no-whole-fits --no-control --no-weights --seeds 1 --out " + out + " " + options;
    CommandLineRun run = CommandLineRun.of(command.split(" "));
    assertThat(run.status()).as(run.err()).isZero();
    return CommandLineRun.runs(out).at("/verdict/reason").asText();
  }
}
