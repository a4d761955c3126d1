package dev.triptych.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.loss.Loss.LabelKind;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.CharRange;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.StringLength;

class LibsvmParserPropertyTest {
  @Property(tries = 200, seed = "1")
  void everyBlockSurvivesBeingWrittenAndRead(
      @ForAll long seed, @ForAll @IntRange(min = 1, max = 40) int numFeatures) {
    ExampleBlock block = random(seed, numFeatures);
    StringBuilder libsvm = new StringBuilder();
    for (int r = 0; r < block.numRows(); r++) {
      libsvm.append(block.label(r));
      for (int k = 0; k < block.rowLength(r); k++) {
        libsvm.append(' ').append(block.columnAt(r, k) + 1).append(':');
        libsvm.append(block.valueAt(r, k));
      }
      libsvm.append('\n');
    }
    LabelRule real = LabelRule.of(LabelKind.REAL);
    BlockBuilder fromLibsvm = new BlockBuilder(numFeatures);
    LibsvmParser parser = new LibsvmParser(real, numFeatures, false, 1);
    libsvm
        .toString()
        .lines()
        .forEach(
            line ->
                parser.addLine(
                    line.getBytes(StandardCharsets.US_ASCII), line.length(), fromLibsvm));

    assertSame(fromLibsvm.build(), block);
  }

  @Property(tries = 2000, seed = "1")
  void garbageIsEitherReadOrRefusedInOneLine(
      @ForAll
          @StringLength(max = 60)
          @CharRange(from = '0', to = '9')
          @Chars({':', ' ', '-', '+', '.', 'e', 'E', '#', ',', '"', '\t', 'x', '\u00e9', '\u0000'})
          String line) {
    assertReadOrRefused(new LibsvmParser(LabelRule.of(LabelKind.REAL), null, false, 1), line);
    assertReadOrRefused(new LibsvmParser(LabelRule.of(LabelKind.BINARY), 5, false, 1), line);
    assertReadOrRefused(new LibsvmParser(LabelRule.of(LabelKind.REAL), 5, true, 1), line);
  }

  @Property(tries = 500, seed = "1")
  void arbitraryBytesAreEitherReadOrRefusedInOneLine(@ForAll byte[] bytes) {
    LibsvmParser parser = new LibsvmParser(LabelRule.of(LabelKind.REAL), null, false, 1);
    try {
      parser.addLine(bytes, bytes.length, new BlockBuilder(0));
    } catch (InvalidInputException e) {
      assertThat(e.getMessage().lines()).hasSize(1);
    }
  }

  @Property(tries = 1000, seed = "1")
  void everyDoubleIsReadBackExactly(@ForAll double value) {
    if (Double.isFinite(value)) {
      byte[] text = Double.toString(value).getBytes(StandardCharsets.US_ASCII);
      assertThat(Decimals.parse(text, 0, text.length)).isEqualTo(value);
    }
  }

  private static void assertReadOrRefused(LibsvmParser parser, String line) {
    byte[] text = line.getBytes(StandardCharsets.UTF_8);
    BlockBuilder rows = new BlockBuilder(0);
    try {
      boolean added = parser.addLine(text, text.length, rows);
      assertThat(rows.numRows()).isEqualTo(added ? 1 : 0);
    } catch (InvalidInputException e) {
      assertThat(e.getMessage().lines()).hasSize(1);
      assertThat(rows.numRows()).isZero();
    }
  }

  private static void assertSame(ExampleBlock actual, ExampleBlock expected) {
    assertThat(actual.numRows()).isEqualTo(expected.numRows());
    assertThat(actual.numFeatures()).isEqualTo(expected.numFeatures());
    for (int r = 0; r < expected.numRows(); r++) {
      assertThat(actual.label(r)).isEqualTo(expected.label(r));
      assertThat(actual.rowLength(r)).isEqualTo(expected.rowLength(r));
      for (int k = 0; k < expected.rowLength(r); k++) {
        assertThat(actual.columnAt(r, k)).isEqualTo(expected.columnAt(r, k));
        assertThat(actual.valueAt(r, k)).isEqualTo(expected.valueAt(r, k));
      }
    }
  }

  private static ExampleBlock random(long seed, int numFeatures) {
    SplittableRandom random = new SplittableRandom(seed);
    BlockBuilder rows = new BlockBuilder(numFeatures);
    int numRows = 1 + random.nextInt(5);
    double density = random.nextDouble();
    int[] indices = new int[numFeatures];
    double[] values = new double[numFeatures];
    for (int r = 0; r < numRows; r++) {
      int length = 0;
      for (int j = 0; j < numFeatures; j++) {
        if (random.nextDouble() < density) {
          indices[length] = j;
          values[length++] = (random.nextDouble() + 0.1) * Math.scalb(1.0, random.nextInt(-60, 60));
        }
      }
      rows.addSparse(random.nextDouble(-9, 9), indices, values, length);
    }
    return rows.build();
  }
}
