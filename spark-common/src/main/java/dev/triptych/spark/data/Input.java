package dev.triptych.spark.data;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.ExampleGenerator;
import dev.triptych.spark.read.DataFiles;
import dev.triptych.spark.read.Holdout;
import dev.triptych.spark.read.InternalRows;
import java.net.URI;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;

/**
 * Examples as Spark's data sources read them, and how messages call them.
 *
 * @param name of the files or the table, as the user says it
 * @param blocks not persisted
 * @param labelField where a record has its label
 * @param hasLines whether a record is a line of its file
 */
public record Input(String name, JavaRDD<InputBlock> blocks, String labelField, boolean hasLines) {
  private static final int ROWS_AT_ONCE = 8192;

  /** Makes this many rows from number {@code first} on, in the tasks. */
  static JavaRDD<ExampleBlock> generated(
      SparkContext spark, ExampleGenerator generator, long first, long numRows) {
    int numParts =
        (int) Math.max(1, Math.min(numRows / ROWS_AT_ONCE, 4L * spark.defaultParallelism()));
    EvenRanges parts = new EvenRanges(numRows, numParts);
    return JavaSparkContext.fromSparkContext(spark)
        .parallelize(IntStream.range(0, numParts).boxed().toList(), numParts)
        .flatMap(
            p -> {
              long end = first + parts.start(p + 1);
              return LongStream.iterate(
                      first + parts.start(p), start -> start < end, start -> start + ROWS_AT_ONCE)
                  .mapToObj(start -> generator.rows(start, Math.min(end, start + ROWS_AT_ONCE)))
                  .iterator();
            });
  }

  /** Blocks that were made, not read. */
  public static Input of(JavaRDD<ExampleBlock> blocks) {
    return of(blocks, RowChecksum.Identity.CONTENT);
  }

  /** The same for rows that may change when they are recomputed, but keep a hash in their label. */
  public static Input identifiedByLabels(JavaRDD<ExampleBlock> blocks) {
    return of(blocks, RowChecksum.Identity.LABEL);
  }

  private static Input of(JavaRDD<ExampleBlock> blocks, RowChecksum.Identity identity) {
    return new Input("data", blocks.map(rows -> InputBlock.of(rows, identity)), "label", false);
  }

  /** Splits the rows by their number. Runs a Spark job that checks and counts them. */
  public Holdout.Parts<Input> split(Holdout holdout) {
    InputIndex index = InputIndex.of(this, false);
    Holdout.Rule rule = holdout.rule(index.numRows());
    return new Holdout.Parts<>(part(index, rule, false), part(index, rule, true));
  }

  private Input part(InputIndex index, Holdout.Rule rule, boolean heldOut) {
    String shown = name;
    JavaRDD<InputBlock> kept =
        blocks.mapPartitionsWithIndex(
            (partition, all) -> {
              RowNumbers numbers = RowNumbers.inReadOrder(index.partitions().get(partition));
              RowChecksum expected = index.checksums().get(partition);
              RowChecksum seen = new RowChecksum();
              return IteratorUtils.transformedIterator(
                  all,
                  block -> {
                    seen.append(block.checksum);
                    InvalidInputException.require(
                        all.hasNext() ? seen.numRows <= expected.numRows : seen.matches(expected),
                        Holdout.CHANGED,
                        shown);
                    int[] rows =
                        IntStream.range(0, block.rows.numRows())
                            .filter(r -> rule.test(numbers.next(block.rows, r)) == heldOut)
                            .toArray();
                    return new InputBlock(block.rows.pick(rows).compressed(), block.summary);
                  });
            },
            false);
    return new Input(name, kept, labelField, hasLines);
  }

  /** The rows of a table, in Spark's own form, as blocks. */
  static JavaRDD<InputBlock> read(Dataset<Row> table, InputBlocks.Parsers parsers) {
    return InternalRows.of(table).mapPartitions(rows -> new InputBlocks(rows, parsers, true));
  }

  /** Where a record is, counted from 1. */
  String place(String file, long record) {
    String shown = file.isEmpty() ? name : DataFiles.shown(URI.create(file));
    return shown + (hasLines ? ":" : ": row ") + record;
  }
}
