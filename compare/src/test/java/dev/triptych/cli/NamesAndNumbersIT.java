package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Neither the names of columns nor the numbering of IDs decides what {@code train} learns. */
@Tag("extended")
@Timeout(300)
class NamesAndNumbersIT {
  private static final int NUM_IDS = 60;
  private static final List<String> NAMES =
      List.of("user_id", "price", "date", "year", "zip", "amount", "timestamp", "count", "x");

  @TempDir Path folder;

  /** Returns the test RMSE on rows with a shop, whose level is random, and a number. */
  private double error(String header, long[] shops) throws IOException {
    Random random = new Random(1);
    double[] levels = random.doubles(NUM_IDS, 0, 10).toArray();
    List<String> lines = new ArrayList<>(List.of(header + ",label"));
    for (int row = 0; row < 1500; row++) {
      int shop = random.nextInt(NUM_IDS);
      double size = Math.rint(100 * random.nextDouble(5)) / 100;
      lines.add(shops[shop] + "," + size + "," + (levels[shop] + 2 * size + random.nextGaussian()));
    }
    Path data = Files.write(Files.createTempFile(folder, "rows", ".csv"), lines);
    Path out = Files.createTempDirectory(folder, "out");
    CommandLineRun run =
        CommandLineRun.of(
            "train",
            "--data=" + data,
            "--problem=linear",
            "--holdout=0.2",
            "--no-weights",
            "--out=" + out);
    assertThat(run.status()).as(run.err()).isZero();
    return CommandLineRun.run(out, "sync").get("finalTestMetrics").get("rmse").asDouble();
  }

  @Test
  void renamedColumnsAndRenumberedIdsGiveTheSameError() throws IOException {
    double usual = error("shop,size", LongStream.range(0, NUM_IDS).toArray());
    assertThat(usual).isLessThan(1.15);

    Random random = new Random(2);
    for (int digits : new int[] {2, 4, 6, 8, 10, 13, 18}) {
      List<String> names = new ArrayList<>(NAMES);
      Collections.shuffle(names, random);
      long first = (long) Math.pow(10, digits - 1);
      long[] shops =
          random.longs(first, digits == 2 ? 100 : 2 * first).distinct().limit(NUM_IDS).toArray();
      String header = names.get(0) + "," + names.get(1);

      assertThat(error(header, shops))
          .as("%s with %d digits", header, digits)
          .isCloseTo(usual, withinPercentage(2));
    }
  }
}
