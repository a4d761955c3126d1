package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import java.io.Serializable;
import java.util.Iterator;

/** Summarizes the blocks of a partition in one pass. It must exhaust the iterator. */
public interface BlockSummarizer<T> extends Serializable {
  T summarize(Iterator<ExampleBlock> blocks);
}
