package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.plan.ReplicaCosts.TouchedFeatures;
import dev.triptych.spark.read.ReadFailure;
import java.util.Arrays;
import org.roaringbitmap.RoaringBitmap;

/** Counts the {@link TouchedFeatures} of rows in one Spark job. */
final class FeatureSamples {
  private FeatureSamples() {}

  static TouchedFeatures count(PackedRows rows, int numFeatures) {
    RoaringBitmap[] samples =
        ReadFailure.unwrapped(
            () ->
                rows.summarize(
                    blocks -> {
                      RoaringBitmap[] found = new RoaringBitmap[TouchedFeatures.NUM_SAMPLES];
                      Arrays.setAll(found, k -> new RoaringBitmap());
                      blocks.forEachRemaining(block -> add(block, found));
                      return found;
                    },
                    (found, more) -> {
                      Arrays.setAll(found, k -> RoaringBitmap.or(found[k], more[k]));
                      return found;
                    },
                    numFeatures));
    return new TouchedFeatures(Arrays.stream(samples).map(RoaringBitmap::getCardinality).toList());
  }

  /** Draws rows by their content, so that the plan does not depend on the input's partitions. */
  private static void add(ExampleBlock block, RoaringBitmap[] samples) {
    for (int row = 0; row < block.numRows(); row++) {
      long hash = block.rowHash(row);
      for (int k = 0; k < samples.length && hash % TouchedFeatures.RATIO == 0; k++) {
        hash /= TouchedFeatures.RATIO;
        for (int e = 0; e < block.rowLength(row); e++) {
          samples[k].add(block.columnAt(row, e));
        }
      }
    }
  }
}
