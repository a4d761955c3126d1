package dev.triptych.spark.checkpoint;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.data.BlockTransform;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.data.WorkerRows;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/** What has to be the same in every mode when a saved run goes on: data, model and settings. */
public final class Fingerprint {
  private Fingerprint() {}

  /**
   * By name, the most telling first; reads all data once, as a Spark job. The caller adds what is
   * its mode's own; no value may have more than one line.
   */
  public static Map<String, String> of(Objective objective, TrainingData data, RunSettings run) {
    return of(objective, data, run, ofRows(data, false));
  }

  /** Like {@link #of}, but the same however the rows are ordered and assigned to workers. */
  public static Map<String, String> ignoringRowOrder(
      Objective objective, TrainingData data, RunSettings run) {
    return of(objective, data, run, ofRows(data, true));
  }

  /** Returns the checksum of the rows that a manifest holds as {@code data}; a Spark job. */
  public static String ofRows(TrainingData data, boolean ignoresOrder) {
    return ofRows(data, block -> block, ignoresOrder);
  }

  /** Returns the checksum that the rows would have after a change. */
  public static String ofRows(TrainingData data, BlockTransform change, boolean ignoresOrder) {
    return ignoresOrder
        ? "%016x"
            .formatted(data.workers().map(rows -> sumOfRowHashes(rows, change)).reduce(Long::sum))
        : contentOf(data, change);
  }

  private static long sumOfRowHashes(WorkerRows rows, BlockTransform change) {
    long[] sum = {0};
    rows.forEach(
        given -> {
          ExampleBlock block = change.apply(given);
          for (int row = 0; row < block.numRows(); row++) {
            sum[0] += block.rowHash(row);
          }
        });
    return sum[0];
  }

  /** Returns only the lines of the model and the penalty, in a map that the caller may extend. */
  public static Map<String, String> of(Objective objective) {
    Map<String, String> words = new LinkedHashMap<>();
    ModelFamily family = ModelFamily.of(objective.model());
    words.put(
        "model",
        Objects.requireNonNullElse(
            family.storedName(), objective.model().getClass().getSimpleName()));
    words.putAll(new TreeMap<>(family.fingerprint()).descendingMap());
    words.put("parameters", String.valueOf(objective.model().numParameters()));
    words.put("lambda", String.valueOf(objective.lambda()));
    words.put("l1", String.valueOf(objective.regularizer().l1()));
    return words;
  }

  private static Map<String, String> of(
      Objective objective, TrainingData data, RunSettings run, String content) {
    Map<String, String> words = of(objective);
    words.put("workers", String.valueOf(run.numWorkers()));
    words.put("rows", String.valueOf(data.numRows()));
    words.put("data", content);
    Steps steps = run.steps().inner();
    words.put("optimizer", Optimizers.text(steps.optimizer()));
    words.put("step-size", String.valueOf(steps.stepSize().initial()));
    words.put("schedule", steps.stepSize().schedule().optionName());
    words.put("batch", String.valueOf(steps.batchSize()));
    words.putAll(run.steps().local().inWords());
    words.put("epochs", String.valueOf(run.epochs()));
    words.put("seed", String.valueOf(run.seed()));
    words.replaceAll((name, value) -> value.replace('\n', ' '));
    return words;
  }

  private static String contentOf(TrainingData data, BlockTransform change) {
    CRC32C all = new CRC32C();
    for (Long part : Collect.toList(data.workers().map(rows -> contentOf(rows, change)))) {
      all.update(ByteBuffer.allocate(Long.BYTES).putLong(part).flip());
    }
    return "%08x".formatted(all.getValue());
  }

  private static long contentOf(WorkerRows rows, BlockTransform change) {
    CRC32C checksum = new CRC32C();
    rows.forEachInOrder(block -> add(change.apply(block), checksum));
    return checksum.getValue();
  }

  private static void add(ExampleBlock block, CRC32C checksum) {
    OutputStream checked = new CheckedOutputStream(OutputStream.nullOutputStream(), checksum);
    try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(checked))) {
      for (int r = 0; r < block.numRows(); r++) {
        out.writeDouble(block.label(r));
        out.writeDouble(block.weight(r));
        int length = block.rowLength(r);
        out.writeLong(length);
        for (int k = 0; k < length; k++) {
          out.writeLong(block.columnAt(r, k));
          out.writeDouble(block.valueAt(r, k));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
