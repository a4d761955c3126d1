package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.SparkListener;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What is left when a part of a comparison fails. */
@Timeout(60)
@Tag("slow")
class UnfinishedIT {
  @TempDir Path folder;

  @Test
  void aFullDiskIsToldWithThePathAndTheOtherModesAreTrained() throws IOException {
    Path out = folder.resolve("full");
    CommandLineRun run =
        compare(
            out,
            "--modes",
            "sync,gossip",
            "--conf",
            "spark.extraListeners=" + FullDisk.class.getName(),
            "--conf",
            "spark.test.out=" + out);
    assertThat(run.err())
        .contains("--out: cannot write the report: " + out.resolve("runs.json") + ": No space left")
        .hasLineCount(1);
    assertThat(run.status()).isZero();
    assertThat(CommandLineRun.runs(out).get("runs")).hasSize(2);
  }

  /** Lets the first file of a report go to a device that is always full. */
  public static final class FullDisk extends SparkListener {
    public FullDisk(SparkConf conf) {
      try {
        Files.createSymbolicLink(
            Path.of(conf.get("spark.test.out"), ".runs.json.tmp"), Path.of("/dev/full"));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @Test
  void afterAFailureTheReportOfTheModesBeforeIsNamed() {
    Path out = folder.resolve("partial");
    CommandLineRun run =
        compare(out, "--modes", "sync,async", "--resume", folder.resolve("nothing").toString());
    assertThat(run.status()).isEqualTo(ExitStatus.BAD_INPUT);
    assertThat(run.err())
        .contains("the report of sync is in " + out.resolve("report.html"))
        .contains("no checkpoint in")
        .hasLineCount(2);
    assertThat(out.resolve("report.html")).isNotEmptyFile();
  }

  private static CommandLineRun compare(Path out, String... more) {
    return CommandLineRun.of(
        new String[] {
          "compare",
          "--data",
          "synthetic:clicklog,rows=200,features=20,nonzeros=4,seed=9",
          "--batch",
          "8",
          "--epochs",
          "1",
          "--no-weights",
          "--master",
          "local[4]",
          "--out",
          out.toString()
        },
        more);
  }
}
