package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.Costs.Scatter;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plants one cost in a simulated cluster where computing is otherwise all that takes time. */
@Tag("slow")
@Timeout(180)
class PlantedCauseIT {
  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "0 | 0 | --modes=async,gossip --slow-worker=3:20x | gossip did not .* because of waiting",
        "0 | 0.01 | --modes=sync,gossip --aggregation=all-reduce | gossip did not .* because of communication",
        "0 | 0.01 | --modes=sync,async --aggregation=all-reduce | async did not .* because of communication.* during the warm start, before any L-BFGS step",
        "0.1 | 0 | --modes=sync | sync took .* as sync all-reduce, mainly because of scheduling",
        "0 | 0 | --modes=sync,gossip --aggregation=all-reduce --batch=1000 | gossip .* needed more passes .* The optimizer decided",
      })
  void thePlantedCauseIsTheReason(double job, double latency, String options, String expected)
      throws IOException {
    Costs costs =
        new Costs(
            new Costs.Compute(0, 1e-6, Scatter.NONE),
            new Costs.Software(job, 0, 0, 0, 0, 0),
            new Costs.Network(latency, 1e15, 1));
    Path file = Files.writeString(folder.resolve("costs.yaml"), CostsFile.text(costs, "a test"));
    SparkSessions.local(); // The command reuses this session.
    String[] arguments =
        ("simulate --data=synthetic:clicklog,rows=8000,features=600,nonzeros=10,test=0 --lambda=1e-3 --no-control --costs="
                + file
                + " --out="
                + folder.resolve("out")
                + " "
                + options)
            .split(" ");

    assertThat(
            Triptych.run(
                arguments,
                new PrintWriter(new StringWriter()),
                new PrintWriter(new StringWriter())))
        .isZero();

    assertThat(CommandLineRun.runs(folder.resolve("out")).at("/verdict/reason").asText())
        .containsPattern(expected)
        .contains("simulated");
  }
}
