package dev.triptych.testing;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.LabelRule;
import dev.triptych.core.data.LibsvmParser;
import dev.triptych.core.loss.Loss.LabelKind;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;

/**
 * A public data set of 8,124 examples whose optimum is certified, for the tests of every trainer:
 * {@code F* = min (1/n) Σ log(1 + exp(−y_i w·x_i)) + (λ/2)‖w‖²}, without intercept. Source, license
 * and certificate: {@code mushrooms.md} beside the file.
 */
public final class Mushrooms {
  public static final int FEATURES = 112;

  /** F* for λ = 1e-2. */
  public static final double OPTIMUM_AT_1E_2 = 0.14903034362655487;

  /** F* for λ = 1e-4. */
  public static final double OPTIMUM_AT_1E_4 = 0.012653620497609163;

  private Mushrooms() {}

  /** One block per worker; row i goes to worker i mod N. */
  public static List<ExampleBlock> blocks(int numWorkers) {
    BlockBuilder all = new BlockBuilder(FEATURES);
    try (InputStream file =
        Objects.requireNonNull(Mushrooms.class.getResourceAsStream("mushrooms.libsvm.gz"))) {
      LibsvmParser parser = new LibsvmParser(LabelRule.of(LabelKind.BINARY), FEATURES, false, 1);
      new String(new GZIPInputStream(file).readAllBytes(), StandardCharsets.US_ASCII)
          .lines()
          .forEach(
              line -> parser.addLine(line.getBytes(StandardCharsets.US_ASCII), line.length(), all));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    ExampleBlock rows = all.build();
    List<ExampleBlock> blocks = new ArrayList<>();
    for (int worker = 0; worker < numWorkers; worker++) {
      blocks.add(
          rows.pick(
              IntStream.iterate(worker, r -> r < rows.numRows(), r -> r + numWorkers).toArray()));
    }
    return blocks;
  }
}
