package dev.triptych.spark.data;

import dev.triptych.spark.read.DataFiles;
import dev.triptych.spark.read.FileFormat;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.RawTable.Notation;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.read.TableFolder;
import java.util.Collection;
import java.util.Objects;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/** A source that is known to exist: either files, or a table of a catalog or a connector. */
record OpenSource(@Nullable DataFiles files, @Nullable RawTable sparkTable) {
  static OpenSource of(SparkSession spark, DataSource source, ReadOptions options) {
    return of(spark, source, options, Notation.USUAL);
  }

  static OpenSource of(
      SparkSession spark, DataSource source, ReadOptions options, Notation trained) {
    String name = source.name();
    RawTable table =
        name.startsWith(DataSource.TABLE)
            ? RawTable.ofCatalog(spark, name, name.substring(DataSource.TABLE.length()))
            : source.paths().size() == 1 ? TableFolder.open(spark, name) : null;
    return new OpenSource(
        table == null ? DataFiles.open(spark, source.paths(), options, trained) : null, table);
  }

  /** Returns the files if they are LIBSVM, else null. */
  @Nullable DataFiles libsvm() {
    return files != null && files.format() == FileFormat.LIBSVM ? files : null;
  }

  /** Reads any other source; see {@link DataFiles#table}. */
  RawTable table(Collection<String> names, @Nullable Notation trained, InputNotes notes) {
    return files == null ? Objects.requireNonNull(sparkTable) : files.table(names, trained, notes);
  }
}
