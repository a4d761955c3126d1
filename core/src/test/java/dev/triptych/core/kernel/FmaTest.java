package dev.triptych.core.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.data.BlockBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FmaTest {
  /** The JDK emulates FMA with BigDecimal, and vectors with lambdas, as its loaded classes show. */
  @ParameterizedTest
  @CsvSource({
    "-XX:-UseFMA, ' java.math.BigDecimal '",
    "-XX:TieredStopAtLevel=1, VectorSupport$LoadOperation"
  })
  void withoutTheInstructionNothingEmulatesIt(String option, String emulation, @TempDir Path folder)
      throws IOException, InterruptedException {
    Path log = folder.resolve("log");
    Process jvm =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                option,
                "-verbose:class",
                "--add-modules=jdk.incubator.vector",
                "-Ddev.ludovic.netlib.blas.allowNative=false",
                "-cp",
                System.getProperty("java.class.path"),
                RunsKernels.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();

    assertThat(jvm.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(Files.readAllLines(log))
        .filteredOn(line -> !line.startsWith("[") || line.contains(emulation))
        .noneMatch(line -> line.contains(emulation))
        .endsWith("64.0 4.0 4.0 64.0 " + errors(true));
  }

  private static double errors(boolean isFused) {
    Random random = new Random(1);
    double sum = 0;
    for (int i = 0; i < 1000; i++) {
      double a = random.nextGaussian();
      double b = random.nextGaussian();
      sum += isFused ? Math.fma(a, b, -(a * b)) : Fma.productError(a, b);
    }
    return sum;
  }

  static final class RunsKernels {
    private RunsKernels() {}

    public static void main(String[] args) {
      double[] ones = new double[64 * 32];
      Arrays.fill(ones, 1);
      NormalEquations equations = new NormalEquations(32);
      equations.addAll(ones, 64);
      int[] rows = {0, 1, 2, 3};
      double[] rounded = new double[32];
      new FloatMatrix(ones, 64, 32).addCombination(rows, ones, 0, 4, rounded, 0);
      double[] exact = new double[32];
      RowCombination.add(rows, ones, 0, 4, ones, 0, 32, exact, 0, 32);
      BlockBuilder block = new BlockBuilder(64);
      block.addDense(0, Arrays.copyOf(ones, 64));
      double dot = block.build().dot(0, ones);
      System.out.println(
          equations.entry(3, 5)
              + " "
              + rounded[7]
              + " "
              + exact[7]
              + " "
              + dot
              + " "
              + errors(false));
    }
  }
}
