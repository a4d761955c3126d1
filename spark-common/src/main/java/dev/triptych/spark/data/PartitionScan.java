package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.spark.data.InputBlock.Summary;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the first pass reports about one input partition. Its size does not grow with the blocks.
 */
final class PartitionScan implements Serializable {
  private static final long serialVersionUID = 1L;

  /** One for each file split, or one in all if the rows have no repeatable order. */
  final List<Summary> splits = new ArrayList<>();

  final RowChecksum checksum = new RowChecksum();
  final @Nullable RowSummary summary;
  long numBytes;

  /** Reads the blocks, and adds them to the summary if there is one. */
  PartitionScan(
      Iterator<InputBlock> blocks,
      boolean byLabel,
      boolean isOrdered,
      @Nullable RowSummary summary) {
    this.summary = summary;
    List<TreeMap<Double, Long>> labels = new ArrayList<>();
    while (blocks.hasNext()) {
      InputBlock block = blocks.next();
      Summary next = block.summary;
      if (splits.isEmpty() || (isOrdered && !splits.get(splits.size() - 1).isSameSplit(next))) {
        splits.add(new Summary(next.file, next.start));
        labels.add(new TreeMap<>());
      }
      splits.get(splits.size() - 1).append(next);
      count(block.rows, byLabel, labels.get(labels.size() - 1));
      checksum.append(block.checksum);
      numBytes += block.rows.numBytes();
      if (summary != null) {
        summary.add(block.rows, true);
      }
    }
    for (int s = 0; s < splits.size(); s++) {
      splits.get(s).setLabels(labels.get(s));
    }
  }

  private static void count(ExampleBlock rows, boolean byLabel, Map<Double, Long> counts) {
    if (!byLabel) {
      counts.merge(0.0, (long) rows.numRows(), Long::sum);
      return;
    }
    for (int r = 0; r < rows.numRows(); r++) {
      counts.merge(rows.label(r) + 0.0, 1L, Long::sum); // Turns -0.0 into 0.0.
    }
  }
}
