package dev.triptych.spark.data;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.LabelRule;
import dev.triptych.spark.read.ReadFailure;
import java.io.Serializable;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.apache.spark.rdd.InputFileBlockHolder;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.unsafe.types.UTF8String;
import org.jspecify.annotations.Nullable;

/**
 * Packs the records that one task reads into blocks of at most about 1.5 MB. A bad record ends them
 * with a block that carries the error as data: nothing is thrown in a task, so Spark neither
 * retries nor logs, and the driver can name the line. A read error fails the task.
 */
final class InputBlocks implements Iterator<InputBlock> {
  // Small, because a Java serialization stream retains 100 blocks while Spark spills them. Just
  // below a power of two, so that the arrays fill the regions of the G1 collector.
  private static final int MAX_ENTRIES = 120_000;
  private static final int MAX_ROWS = 1 << 14;

  /** Makes examples of the records of one file, or of one part of it. */
  interface RecordParser {
    /**
     * Adds the record's example, if it holds one.
     *
     * @throws InvalidInputException that names the field, but not the file
     */
    void add(InternalRow row, BlockBuilder rows);

    /** Largest feature number so far, stored or zero. */
    int numFeatures();

    /** See {@link LabelRule.Reader#negative}. */
    default double negativeLabel() {
      return Double.NaN;
    }

    /** Chooses the layout of a complete block. */
    default ExampleBlock finish(ExampleBlock block) {
      return block;
    }
  }

  /** Makes a parser for each part of a file. */
  interface Parsers extends Serializable {
    RecordParser open();
  }

  private final Iterator<InternalRow> records;
  private final Parsers parsers;
  private final boolean tracksFiles;
  private final BlockBuilder rows = new BlockBuilder(0);
  private RecordParser parser;
  private @Nullable InternalRow next;

  private UTF8String file = UTF8String.fromString("");
  private long start = -1;

  InputBlocks(Iterator<InternalRow> records, Parsers parsers, boolean tracksFiles) {
    this.tracksFiles = tracksFiles;
    this.records = records;
    this.parsers = parsers;
    this.parser = parsers.open();
    advance();
  }

  @Override
  public boolean hasNext() {
    return next != null;
  }

  @Override
  public InputBlock next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    InputBlock.Summary summary = new InputBlock.Summary(file.toString(), start);
    RecordParser ofFile = parser;
    boolean isNegativeKnown = !Double.isNaN(ofFile.negativeLabel());
    while (next != null
        && parser == ofFile
        && rows.numEntries() < MAX_ENTRIES
        && rows.numRows() < MAX_ROWS) {
      try {
        ofFile.add(next, rows);
      } catch (InvalidInputException e) {
        summary.error = e.getMessage();

        next = null;
        break;
      }
      if (!isNegativeKnown && !Double.isNaN(ofFile.negativeLabel())) {
        isNegativeKnown = true;
        summary.negativeLabel = ofFile.negativeLabel();
        summary.negativeLabelAt = summary.numRecords;
      }
      summary.numRecords++;
      advance();
    }

    summary.numFeatures = ofFile.numFeatures();
    return new InputBlock(ofFile.finish(rows.drain()), summary);
  }

  /** Goes to the next record; there is none at the end. */
  private void advance() {
    try {
      next = records.hasNext() ? records.next() : null;
    } catch (Exception e) {
      if (tracksFiles) {
        ReadFailure.throwIfUnreadable(e);
      }
      throw e;
    }
    if (tracksFiles && hasNext()) {
      // What Spark's function input_file_name() tells.
      UTF8String nowFile = InputFileBlockHolder.getInputFilePath();
      long nowStart = InputFileBlockHolder.getStartOffset();
      if (nowStart != start || !nowFile.equals(file)) {
        file = nowFile;
        start = nowStart;
        parser = parsers.open();
      }
    }
  }
}
