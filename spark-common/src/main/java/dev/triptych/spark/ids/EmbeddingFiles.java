package dev.triptych.spark.ids;

import static dev.triptych.core.InvalidInputException.require;
import static org.apache.spark.sql.functions.col;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.family.fm.EmbeddingTable;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.files.UrlPasswords;
import dev.triptych.spark.read.ReadFailure;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.UUID;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.storage.StorageLevel;

/**
 * The folder of a saved model: the Parquet table {@code embeddings}, and {@code model.json}. That
 * is written last and counts the entries, so a folder that is incomplete does not load.
 */
public record EmbeddingFiles(SparkSession spark, Path folder) {
  private static final int FORMAT_VERSION = 1;
  private static final String TABLE = "embeddings";
  private static final String HEADER = "model.json";
  private static final ObjectMapper JSON = new ObjectMapper();

  /** The contents of {@code model.json}. */
  @SuppressWarnings("ArrayRecordComponent")
  record Stored(
      int formatVersion,
      List<String> columns,
      int numIdColumns,
      long numEntries,
      int factorSize,
      double intercept,
      double[] featureScales,
      int[] centeredFeatures,
      double[] featureMeans) {}

  /** Writes further files into a model's folder. */
  public interface Metadata {
    void writeTo(Path folder) throws IOException;
  }

  private FileSystem files() throws IOException {
    return folder.getFileSystem(spark.sessionState().newHadoopConf());
  }

  /** Saves a model. One that it replaces stays in place until the new one is complete. */
  public void save(Embeddings model, Metadata metadata, boolean overwrites) throws IOException {
    FileSystem files = files();
    if (!files.exists(folder)) {
      write(model, metadata);
      return;
    } else if (!overwrites) {
      throw new IOException(
          "Path "
              + shown()
              + " already exists. To overwrite it, use write().overwrite().save(path).");
    }
    Path target = files.makeQualified(folder);
    String prefix = target.getName() + "-" + UUID.randomUUID();
    Path fresh = new Path(target.getParent(), prefix + ".new");
    Path old = new Path(target.getParent(), prefix + ".old");
    new EmbeddingFiles(spark, fresh).write(model, metadata);
    if (!files.rename(target, old) || !files.rename(fresh, target)) {
      throw new IOException(
          "cannot replace " + shown() + "; the model is in " + fresh.getName() + " beside it");
    }
    files.delete(old, true);
    if (model.isReadFrom(target)) {
      copyToExecutors(model);
    }
  }

  private void write(Embeddings model, Metadata metadata) throws IOException {
    Embeddings.Header header = model.header();
    Stored stored =
        new Stored(
            FORMAT_VERSION,
            header.columns(),
            header.numIdColumns(),
            header.numEntries(),
            header.width() - 1,
            header.intercept(),
            header.scaling().factors(),
            header.scaling().shifted(),
            header.scaling().shifts());
    try {
      metadata.writeTo(folder);
      model.toRows(spark).write().parquet(new Path(folder, TABLE).toString());
      long found = table().count();
      require(
          found == header.numEntries(),
          "expected a folder that the driver and all executors share, but it has %,d of the %,d embeddings that they wrote; use a URL such as hdfs:///... or a shared mount",
          found,
          header.numEntries());
      try (OutputStream out = files().create(new Path(folder, HEADER), false)) {
        out.write(JSON.writeValueAsBytes(stored));
      }
    } catch (Exception e) { // Spark throws checked exceptions without declaring them.
      files().delete(folder, true);
      throw e;
    }
  }

  /** Opens a model. The driver gets a small one, and the executors a large one. */
  public Embeddings load() throws IOException {
    Embeddings.Header header = readHeader();
    Column isHead = col("shared");
    if (header.hasFeatures()) {
      isHead = isHead.or(col("column").equalTo(header.columns().get(header.numIdColumns())));
    }
    JavaRDD<EmbeddingTable> pieces =
        pieces(header.fitsDriver() ? table() : table().where(isHead), header);
    EmbeddingTable onDriver =
        EmbeddingTable.concat(ReadFailure.unwrapped(() -> Collect.toList(pieces)), header.width());
    if (header.fitsDriver()) {
      requireComplete(onDriver.size(), header);
      return new Embeddings(header, onDriver);
    }
    return copyToExecutors(new Embeddings(header, onDriver));
  }

  /** The copy outlives the folder, which MLlib deletes before it overwrites a pipeline. */
  private Embeddings copyToExecutors(Embeddings model) throws IOException {
    JavaRDD<EmbeddingTable> pieces =
        pieces(table(), model.header()).setName("embeddings").persist(StorageLevel.DISK_ONLY());
    try {
      requireComplete(
          ReadFailure.unwrapped(() -> pieces.map(piece -> (long) piece.size()).fold(0L, Long::sum)),
          model.header());
    } catch (Exception e) { // Spark throws checked exceptions without declaring them.
      pieces.unpersist(false);
      throw e;
    }
    return model.storedIn(pieces, files().makeQualified(folder));
  }

  private void requireComplete(long found, Embeddings.Header header) {
    require(
        found == header.numEntries(),
        "%s: expected %,d embeddings, got %,d; the model is incomplete",
        shown(),
        header.numEntries(),
        found);
  }

  private Dataset<Row> table() {
    return spark
        .read()
        .schema(EmbeddingRows.SCHEMA)
        .option("__globPaths__", false)
        .parquet(new Path(folder, TABLE).toString());
  }

  private static JavaRDD<EmbeddingTable> pieces(Dataset<Row> rows, Embeddings.Header header) {
    return EmbeddingRows.toPieces(rows, header.columns(), header.width());
  }

  private Embeddings.Header readHeader() throws IOException {
    try (InputStream in = files().open(new Path(folder, HEADER))) {
      JsonNode json = JSON.readTree(in);
      require(
          json.path("formatVersion").asInt() == FORMAT_VERSION,
          "%s: expected format version %d, got %s; load it with the Triptych that saved it",
          shown(),
          FORMAT_VERSION,
          json.path("formatVersion").asText("none"));
      Stored stored =
          JSON.readerFor(Stored.class)
              .with(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
              .readValue(json);
      return new Embeddings.Header(
          stored.columns,
          stored.numIdColumns,
          stored.numEntries,
          stored.factorSize + 1,
          stored.intercept,
          new FeatureScaling(stored.featureScales, stored.centeredFeatures, stored.featureMeans));
    } catch (FileNotFoundException | JsonProcessingException e) {
      throw new InvalidInputException(
          shown()
              + ": expected a completely saved model on IDs, but "
              + HEADER
              + " is missing or damaged",
          e);
    }
  }

  private String shown() {
    return UrlPasswords.hidden(folder.toString());
  }
}
