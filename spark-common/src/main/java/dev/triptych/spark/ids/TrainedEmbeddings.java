package dev.triptych.spark.ids;

import dev.triptych.core.conditioning.Standardization;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.family.fm.EmbeddingTable;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.spark.ids.IdDictionary.Entries;
import dev.triptych.spark.rdd.Broadcasts;
import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/**
 * Joins the weights of a machine with the dictionary of its features.
 *
 * @param columns see {@link Embeddings.Header}
 * @param labelShift what was subtracted from the labels
 */
public record TrainedEmbeddings(
    SparkSession spark,
    IdDictionary dictionary,
    IdChunk.Summary seen,
    List<String> columns,
    FeatureScaling scaling,
    double labelShift) {
  /** Returns the weights of ascending parameter numbers; also called in tasks. */
  public interface Source extends Serializable {
    double[] read(int[] parameters) throws InterruptedException;
  }

  /** Takes weights from the driver; a Spark job. */
  public Embeddings of(FactorizationMachine machine, double[] weights) {
    Broadcast<double[]> shared = Broadcasts.of(spark.sparkContext(), weights);
    Source source = keys -> pick(shared.value(), keys);
    return Broadcasts.destroyAfter(shared, () -> of(machine, source, null));
  }

  private static double[] pick(double[] weights, int[] keys) {
    return Arrays.stream(keys).mapToDouble(key -> weights[key]).toArray();
  }

  /**
   * Lets the executors copy the weights from a source, which is not needed afterward; a Spark job.
   *
   * @param change of the labels that the weights refer to, or null
   */
  public Embeddings of(
      FactorizationMachine machine, Source source, @Nullable Standardization change) {
    int width = machine.parametersPerFeature();
    double[] units = new double[width];
    Arrays.setAll(units, slot -> change == null ? 1 : change.unit(slot));
    double intercept = read(source, new int[] {machine.numPenalized()})[0] + machine.offset();
    Embeddings.Header header =
        new Embeddings.Header(
            columns,
            dictionary.numColumns(),
            machine.numFeatures(),
            width,
            labelShift + units[0] * intercept + (change == null ? 0 : change.labelOffset()),
            scaling);
    EmbeddingTable head = table(dictionary.head(seen), machine, source, units);
    JavaRDD<EmbeddingTable> ids =
        dictionary
            .ids(EmbeddingRows.pieceSize(width))
            .map(entries -> table(entries, machine, source, units));
    return Embeddings.of(spark, header, head, ids);
  }

  private static EmbeddingTable table(
      Entries entries, FactorizationMachine machine, Source source, double[] units) {
    double[] trained = read(source, SparseWeights.parameters(machine, entries.features()));
    return EmbeddingTable.of(entries.counts(), trained, units);
  }

  private static double[] read(Source source, int[] keys) {
    try {
      return source.read(keys);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while copying the embeddings", e);
    }
  }
}
