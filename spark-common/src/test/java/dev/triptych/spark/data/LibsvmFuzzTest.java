package dev.triptych.spark.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.LabelRule;
import dev.triptych.core.data.LibsvmParser;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.testing.FuzzTarget;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** One line of a LIBSVM file; the first byte selects the parser's settings. */
class LibsvmFuzzTest extends FuzzTarget {
  private static final List<LabelKind> LABEL_KINDS = List.of(LabelKind.values());

  @Override
  protected List<byte[]> seeds() {
    return Stream.of(
            "\0" + "1 1:0.5 3:-2e-3 # comment",
            "\1" + "1 qid:7 4:1 2:.25\t9:0",
            "\6" + "0 0:1e100 7:3",
            "\0")
        .map(line -> line.getBytes(UTF_8))
        .toList();
  }

  @Override
  protected boolean accepts(byte[] input) {
    int settings = input.length == 0 ? 0 : input[0] & 0xff;
    byte[] line = Arrays.copyOfRange(input, Math.min(1, input.length), input.length);
    LabelKind kind = LABEL_KINDS.get((settings >> 3) % LABEL_KINDS.size());
    Integer numFeatures = (settings & 1) == 0 ? null : 9;
    int indexBase = (settings & 4) == 0 ? 1 : 0;
    LibsvmParser parser =
        new LibsvmParser(LabelRule.of(kind), numFeatures, (settings & 2) != 0, indexBase);
    String row;
    try {
      row = parse(parser, line);
    } catch (InvalidInputException e) {
      assertThat(e.getMessage().lines()).hasSize(1);
      return false;
    }
    LibsvmParser plain = new LibsvmParser(LabelRule.of(LabelKind.REAL), null, false, 1);
    assertThat(parse(plain, row.getBytes(UTF_8))).isEqualTo(row);
    return true;
  }

  /** Returns the line's row as it was stored, in LIBSVM format. */
  private static String parse(LibsvmParser parser, byte[] line) {
    BlockBuilder rows = new BlockBuilder(0);
    if (!parser.addLine(line, line.length, rows)) {
      return "";
    }
    ExampleBlock block = rows.build();
    StringBuilder text = new StringBuilder().append(block.label(0));
    for (int k = 0; k < block.rowLength(0); k++) {
      assertThat(block.columnAt(0, k)).isBetween(0, parser.numFeatures() - 1);
      text.append(' ').append(block.columnAt(0, k) + 1).append(':').append(block.valueAt(0, k));
    }
    return text.toString();
  }
}
