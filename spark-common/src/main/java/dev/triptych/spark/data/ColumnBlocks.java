package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.apache.commons.collections4.iterators.PeekingIterator;

/** Merges the small blocks of a partition and transposes them. More rows share more columns. */
final class ColumnBlocks implements Iterator<ExampleBlock> {
  private static final int MAX_ROWS = 1 << 15;
  private static final int MAX_VALUES = 1 << 21;

  /**
   * A Java serialization stream retains this many blocks while Spark spills or reads a partition.
   */
  private static final int RETAINED_BLOCKS = 100;

  private static final double MAX_RETAINED_BYTES = 120e6;

  private final PeekingIterator<ExampleBlock> source;
  private final double partitionValues;
  private double bytesPerValue = 10;

  ColumnBlocks(Iterator<ExampleBlock> source, double partitionValues) {
    this.source = new PeekingIterator<>(source);
    this.partitionValues = partitionValues;
  }

  @Override
  public boolean hasNext() {
    return source.hasNext();
  }

  @Override
  public ExampleBlock next() {
    double affordable = MAX_RETAINED_BYTES / bytesPerValue;
    double maxValues = partitionValues <= affordable ? MAX_VALUES : affordable / RETAINED_BLOCKS;
    List<ExampleBlock> parts = new ArrayList<>();
    long numRows = 0;
    double numValues = 0;
    do {
      ExampleBlock part = source.next();
      parts.add(part);
      numRows += part.numRows();
      numValues += (double) part.numStored();
    } while (source.hasNext()
        && numValues < maxValues
        && numRows + source.peek().numRows() <= MAX_ROWS);
    ExampleBlock block = ExampleBlock.concatEncoded(parts).toColumnOrder();
    bytesPerValue = (double) block.numBytes() / Math.max(1, numValues);
    return block;
  }
}
