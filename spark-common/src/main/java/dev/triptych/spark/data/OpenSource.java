package dev.triptych.spark.data;

import dev.triptych.core.data.LabelRule;
import dev.triptych.core.data.LibsvmParser;
import dev.triptych.spark.read.DataFiles;
import dev.triptych.spark.read.FileFormat;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.RawTable.Notation;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.read.RowLimit;
import dev.triptych.spark.read.TableFolder;
import java.util.Collection;
import java.util.Objects;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/**
 * A source that is known to exist: either files, or a table of a catalog or a connector.
 *
 * @param limit may replace its rows by a sample, of which {@code sampled} hears
 */
record OpenSource(
    @Nullable DataFiles files,
    @Nullable RawTable sparkTable,
    RowLimit limit,
    RowLimit.Listener sampled) {
  /** Opens all rows. */
  static OpenSource of(
      SparkSession spark, DataSource source, ReadOptions options, Notation trained) {
    String name = source.name();
    RawTable table =
        name.startsWith(DataSource.TABLE)
            ? RawTable.ofCatalog(spark, name, name.substring(DataSource.TABLE.length()))
            : source.paths().size() == 1 ? TableFolder.open(spark, name) : null;
    DataFiles files =
        table == null ? DataFiles.open(spark, source.paths(), options, trained) : null;
    return new OpenSource(files, table, RowLimit.NONE, (description, share) -> {});
  }

  OpenSource limited(RowLimit rows, RowLimit.Listener listener) {
    return new OpenSource(files, sparkTable, rows, listener);
  }

  /** Returns the files if they are LIBSVM, else null. */
  @Nullable DataFiles libsvm() {
    return files != null && files.format() == FileFormat.LIBSVM ? files : null;
  }

  /** Reads LIBSVM files; takes the arguments of {@link LibsvmParser}. */
  Input examples(
      LabelRule labels, @Nullable Integer numFeatures, boolean ignoreAbove, int indexBase) {
    DataFiles text = Objects.requireNonNull(files);
    return LibsvmInput.of(
        text.name(),
        limit.apply(text.lines(), sampled),
        labels,
        numFeatures,
        ignoreAbove,
        indexBase);
  }

  /** Reads any other source; see {@link DataFiles#table}. */
  RawTable table(Collection<String> names, @Nullable Notation trained, InputNotes notes) {
    return limit.apply(
        files == null ? Objects.requireNonNull(sparkTable) : files.table(names, trained, notes),
        sampled);
  }
}
